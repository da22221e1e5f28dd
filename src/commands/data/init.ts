import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example } from '../../cli/base-command.ts'
import { ChangeCommand } from '../../cli/change-command.ts'
import { DATA_DIR_FLAGS } from '../../cli/flags/input.ts'
import { MEMBER_CHANGE, memberRequest } from '../../cli/flags/member-change.ts'
import { planInit } from '../../operations/data/init.ts'
import type { ChangeResult, PlanResult } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'

export default class DataInit extends ChangeCommand {
  static override summary = 'Create the data directories and myid of a new member.'
  static override description =
    'Create dataDir, dataLogDir, their version-2 directories and myid. When run as root, the new files get the owner of the parent directory. Without a path, zkops stops, changes, starts and verifies the member on this host, at the address, or in --member.\n\n--role first also creates the "initialize" marker next to the version-2 directory of the logs. With db.autocreate=false, a server without data votes only if it finds this marker.\n\nWARNING: use --role first only for the first start of a new ensemble, never for a member that joins, is replaced or returns.\n\nRefused (exit 5) if the directory already belongs to a member, or if the configuration does not list the id.'
  static override examples = [
    example('Preview preparing the server of this host, whose disk was replaced.', '--myid 1 --dry-run'),
    example('Preview the same through ssh.', '-c ssh://zk1 --sudo --dry-run'),
    example('Preview a directory for a member that joins.', 'new-member --myid 4 --dry-run'),
    example(
      'Preview a member of a new ensemble, with a separate log directory.',
      'new-member --log-dir new-logs --myid 1 --role first --dry-run',
    ),
  ]
  static override related = ['config generate', 'config joiner']
  static override completion = { target: 'directory' } as const
  static override args = { target: Args.string({ description: 'data directory to create' }) }
  static override flags = {
    ...DATA_DIR_FLAGS,
    myid: Flags.integer({ summary: 'Server id to write to myid (default: --member).', min: 0, max: 254 }),
    role: Flags.option({
      summary: 'first: bootstrap a new ensemble. joiner: join an existing one.',
      options: ['first', 'joiner'] as const,
      default: 'joiner' as const,
    })(),
    ...MEMBER_CHANGE,
  }

  async run(): Promise<PlanResult | ChangeResult> {
    const { args, flags: typedFlags } = await this.parse(DataInit)
    const flags = await this.withDefaultInput(typedFlags, [args.target], { inPlace: false, members: 'only' })
    const { config, myid = flags.member, role } = flags
    if (myid === undefined) {
      throw new ZkopsError('usage', 'missing required flag --myid, or --member', { missing: 'argument' })
    }
    const conflictingMyid = myid === flags.member ? undefined : `--myid ${myid}`
    const member = await memberRequest(flags, [args.target, config, flags['log-dir'], conflictingMyid], this.targets)
    if (member !== undefined) {
      const { changeOnPods, planOnMember, initJob } = await import('../../operations/member/jobs.ts')
      const job = initJob(role)
      const request = { ...member, ...this.context }
      const dialog = this.podDialog(flags)
      return changeOnPods(job.kind, request, dialog, () => planOnMember(job, request))
    }
    return this.change(await planInit({ directory: args.target, config, logDir: flags['log-dir'], myid, role }), flags)
  }
}
