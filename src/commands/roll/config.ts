import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example } from '../../cli/base-command.ts'
import { REPEATABLE, textFlag } from '../../cli/flags/common.ts'
import { ROLL, ROLLBACK, rollOptions } from '../../cli/flags/roll.ts'
import { OnlineChangeCommand } from '../../cli/online-change-command.ts'
import { configKind } from '../../operations/roll/config/config.ts'
import type { ConfigDiff } from '../../operations/roll/config/diff.ts'
import { configRequest } from '../../operations/roll/config/request.ts'
import { prepareRoll } from '../../operations/roll/prepare.ts'
import type { RollResult } from '../../render/roll/roll.ts'

export default class RollConfig extends OnlineChangeCommand {
  static override summary = 'Change zoo.cfg, the heap or JVM flags with a rolling restart.'
  static override description = [
    "Pass one zoo.cfg for all members, a directory with one for each (DIR/1/zoo.cfg), or --set to edit each member's file. --heap and --jvm-flag edit the file that its launcher reads. The plan shows the settings that change, with secrets hidden. Running values are checked after each restart. Members that need no change are skipped.",
    'Each new file is parsed and linted first. zkops refuses (exit 5) a file that the server would reject or that a container or Ansible regenerates, a membership change, and a one-step switch of quorum TLS. A new lint error needs --accept with its code.',
    'If a member fails to rejoin, zkops restores its old files, starts it and stops the roll (exit 6). The printed undo command restores the other members.',
  ].join('\n\n')
  static override examples = [
    example('Preview a larger heap for server 1, on its host.', '--heap 512m --member 1 --sudo --dry-run'),
    example('Set one key on every member, through ssh.', '--set snapCount=50000 -c ssh://zk1 --sudo --execute'),
    example(
      'Preview two changes to an ensemble of zkops.yaml, as JSON.',
      '--set maxClientCnxns=100 --set initLimit=20 --ensemble prod --dry-run --json',
    ),
  ]
  static override related = ['config lint', 'config diff', 'roll status', 'roll resume', 'maintenance start']
  static override completion = { file: 'config' } as const
  static override args = {
    file: Args.string({ description: 'zoo.cfg for all members, or a directory with one per member' }),
  }
  static override flags = {
    ...ROLL,
    ...ROLLBACK,
    set: Flags.string({
      summary: 'Setting to change in each member\'s file; "key=" removes the key.',
      helpValue: '<key=value>',
      multiple: true,
    }),
    heap: textFlag('Maximum heap size, such as 2g (see zkops help heap).', '<size>'),
    'jvm-flag': Flags.string({
      summary: 'JVM flag to add or replace. Repeatable.',
      helpValue: '<flag>',
      ...REPEATABLE,
    }),
    'unset-jvm-flag': Flags.string({ summary: 'JVM flag to remove. Repeatable.', helpValue: '<flag>', ...REPEATABLE }),
  }

  async run(): Promise<RollResult & { readonly files: readonly ConfigDiff[] }> {
    const { args, flags } = await this.parse(RollConfig)
    const jvm = { heap: flags.heap, set: flags['jvm-flag'] ?? [], unset: flags['unset-jvm-flag'] ?? [] }
    const request = configRequest({ path: args.file, set: flags.set ?? [], jvm })
    let files: readonly ConfigDiff[] = []
    const onDiffs = (diffs: readonly ConfigDiff[]): void => {
      files = diffs
    }
    const removesClientPort = flags.set?.includes('clientPort=')
    const kind = configKind(request, onDiffs, { isPreview: flags['dry-run'], removesClientPort })
    const change = await prepareRoll(await rollOptions(flags, this.targets), this.context, kind)
    return this.applyPrepared({ change, files }, flags)
  }
}
