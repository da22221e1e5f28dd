import * as Flags from '@oclif/core/flags'
import { checkCaller } from '../../change/files/caller-access.ts'
import { example } from '../../cli/base-command.ts'
import { ChangeCommand, type ExecutionFlags } from '../../cli/change-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { duration, type FlagValues, juteMaxbuffer } from '../../cli/flags/common.ts'
import { HOLD } from '../../cli/flags/hold.ts'
import { DATA_DIR_FLAGS, DATA_DIRECTORY } from '../../cli/flags/input.ts'
import { liveOptions } from '../../cli/flags/live.ts'
import { MEMBER_TARGET, memberFilesRequest } from '../../cli/flags/member-change.ts'
import { type PurgeChange, type PurgeOptions, planPurge } from '../../operations/data/purge.ts'
import { purgeFailureText } from '../../render/data/purge.ts'
import type { ChangeResult, PlanResult } from '../../support/change.ts'
import { nullUnlessFatal, ZkopsError } from '../../support/errors.ts'
import { areStreamsMerged } from '../../support/merged-streams.ts'

type PurgeFlags = FlagValues<typeof DataPurge.flags> & ExecutionFlags

function setExitCodeIfBlocked(change: PurgeChange): PurgeChange {
  if (change.blocked) process.exitCode = ExitCode.Findings
  return change
}

export default class DataPurge extends ChangeCommand {
  static override summary = 'Purge old snapshots and logs without losing restorability.'
  static override description = [
    'Replace autopurge and PurgeTxnLog, which count snapshots without reading them and may delete the only valid one. --keep N keeps N valid snapshots and their logs. --keep-for keeps every point in that period restorable, except in gaps of the logs, such as a snapshot sync leaves.',
    'Safe for cron on a live server (--execute), also from another host. Only files older than the oldest kept snapshot are deleted, snapshots before logs. Files that a server did not name are never touched. The purge stops at a file that a process has open.',
    'Exits with 1 if damaged snapshots or a missing log prevent the purge. Refused (exit 5) if the logs are damaged or cannot be found, or if the backups that zkops.yaml names have not read them yet.',
  ].join('\n\n')
  static override examples = [
    example('Preview the files to delete on this host.', '--keep 3 --dry-run'),
    example('Purge a member through ssh.', '--keep 3 -c ssh://zk1 --sudo --execute'),
    example('Keep the last week of a directory restorable, as a nightly job.', 'members/2 --keep-for 7d --execute'),
  ]
  static override related = ['data ls', 'data doctor']
  static override args = { directory: DATA_DIRECTORY }
  static override flags = {
    ...DATA_DIR_FLAGS,
    keep: Flags.integer({
      summary: 'Number of valid snapshots to keep (default without a path: autopurge.snapRetainCount).',
      min: 1,
      exclusive: ['keep-for'],
    }),
    'keep-for': duration({ summary: 'Period in which every point in time stays restorable.' }),
    accept: Flags.option({
      summary: 'Risk to accept: unsaved deletes transactions that the backups in zkops.yaml lack.',
      options: ['unsaved'] as const,
      multiple: true,
      multipleNonGreedy: true,
    })(),
    'jute-maxbuffer': juteMaxbuffer,
    ...MEMBER_TARGET,
    all: Flags.boolean({
      summary: 'Purge every member, one at a time, each with its own plan.',
      exclusive: ['member', 'config', 'log-dir', 'json'],
    }),
    ...HOLD,
  }

  protected override needsNamedServer = false

  async run(): Promise<PlanResult | ChangeResult | undefined> {
    const { args, flags } = await this.parse(DataPurge)
    if (!flags.all) return this.withReason(await this.purge(args.directory, flags))
    if (args.directory !== undefined) {
      throw new ZkopsError('usage', `cannot use both --all and "${args.directory}": pass one of them`)
    }

    const { allMemberIds } = await import('../../operations/member/purge.ts')
    const exitCodes: number[] = []
    for (const member of allMemberIds(await this.targets.hosts(liveOptions(flags)))) {
      this.print(`Server ${member}:\n`)
      this.targets.selectMember(member)
      this.withReason(await this.purge(undefined, { ...flags, member }))
      this.noteTemporaryNames()
      exitCodes.push(Number(process.exitCode ?? ExitCode.Ok))
      process.exitCode = ExitCode.Ok
    }
    process.exitCode = Math.max(...exitCodes)
    return undefined
  }

  /** A job discards stdout, so the reason for a failure is repeated on stderr, which cron mails. */
  private withReason(result: PlanResult | ChangeResult): PlanResult | ChangeResult {
    const reason = purgeFailureText(result)
    if (reason === undefined || this.jsonEnabled() || process.stdout.isTTY || areStreamsMerged()) return result
    this.output.flush()
    this.note(reason, 'error')
    return result
  }

  /** The repository of the inventory. A path may be the data of any other server. */
  private async requiredBackup(directory: string | undefined, flags: PurgeFlags): Promise<PurgeOptions['backup']> {
    const hasPath = [directory, flags.config, flags['log-dir']].some((path) => path !== undefined)
    if (hasPath || flags.accept?.includes('unsaved')) return undefined
    return (await this.targets.listed(liveOptions(flags)))?.backup
  }

  private async purge(directory: string | undefined, typedFlags: PurgeFlags): Promise<PlanResult | ChangeResult> {
    const flags = await this.withDefaultInput(typedFlags, [directory], {
      inPlace: true,
      members: 'only',
      takesAll: true,
    })
    const hasDefaultRetention = directory === undefined && typedFlags.config === undefined
    const options = {
      directory,
      keep: flags.keep,
      keepForMs: flags['keep-for'],
      hasDefaultRetention,
      serverUid: (flags as Pick<PurgeOptions, 'serverUid'>).serverUid,
      backup: await this.requiredBackup(directory, typedFlags),
      ...this.input(flags),
    }

    const member = memberFilesRequest(flags, [directory, flags.config, flags['log-dir']], this.targets)
    if (member === undefined) {
      const change = setExitCodeIfBlocked(await planPurge(options))
      return this.change(checkCaller(change), flags)
    }

    const { planMemberPurge } = await import('../../operations/member/purge.ts')
    const { changeOnPods } = await import('../../operations/member/on-pods.ts')
    const request = { ...member, ...this.context, hold: flags.hold === true }
    // Only a hold needs a client port.
    const live = request.hold ? await member.live.live() : await member.live.live().catch(nullUnlessFatal)
    const dialog = this.podDialog(flags)
    const result = await changeOnPods('data purge', { ...request, live: live ?? undefined }, dialog, () =>
      planMemberPurge(request, options).then(setExitCodeIfBlocked),
    )
    this.noteOtherMembers(typedFlags, flags)
    return result
  }
}
