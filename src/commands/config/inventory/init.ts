import * as Flags from '@oclif/core/flags'
import { example } from '../../../cli/base-command.ts'
import { ChangeCommand } from '../../../cli/change-command.ts'
import { configFlag } from '../../../cli/flags/common.ts'
import { CREDENTIAL_FILES, credentialFileOptions, LIVE } from '../../../cli/flags/live.ts'
import { planInit } from '../../../operations/config/inventory/init.ts'
import { fmtText } from '../../../render/config/fmt.ts'
import type { ChangeResult, PlanResult } from '../../../support/change.ts'

export default class ConfigInventoryInit extends ChangeCommand {
  static override summary = 'Create or update the ensemble inventory, zkops.yaml.'
  static override description = [
    "Add the members of an ensemble to the inventory, with their hosts, ports, roles and directories. They are read from a zoo.cfg, from a directory of members' files, or from running servers (--connect).",
    'To let zkops edit and restart the members, also pass --exec, --restart and --member-config. The paths in --jaas, --client-config and the TLS flags are recorded too. Add password files and thresholds by editing the file.',
    'An existing inventory keeps its other entries and its comments. Changes are shown as a diff first, and the old file is kept.',
  ].join('\n\n')
  static override examples = [
    example('Preview an inventory built from one zoo.cfg.', '--config conf/zoo.cfg --ensemble prod --dry-run'),
    example(
      'Build a separate inventory from the files of all members.',
      '--config members --ensemble staging --inventory inventories/zkops.yaml --execute',
    ),
  ]
  static override related = ['ensemble status']
  static override flags = {
    config: configFlag({
      summary: 'Configuration file of a member, or a directory with a subdirectory per member.',
      exactlyOne: ['config', 'connect'],
    }),
    connect: Flags.string({
      summary: 'Client addresses of the servers. From 3.5, one is enough.',
      helpValue: '<host:port,…>',
      helpGroup: 'CONNECTION',
    }),
    ...CREDENTIAL_FILES,
    timeout: LIVE.timeout,
    exec: Flags.string({
      summary: "Program that runs a shell command on a member, such as 'ssh {host}' or 'docker exec zk{id}'.",
      helpValue: '<command>',
    }),
    via: Flags.option({
      summary: 'How to connect to the members (default: directly, or through --exec if their names do not resolve).',
      options: ['exec', 'direct'] as const,
      dependsOn: ['exec'],
    })(),
    restart: Flags.string({
      summary: 'Shell command that restarts a member, run through --exec unless both use kubectl or docker.',
      helpValue: '<command>',
    }),
    'member-config': Flags.string({ summary: 'Path of zoo.cfg on the members.', helpValue: '<path>' }),
    ensemble: Flags.string({
      summary: 'Name of the ensemble entry (default: main in a new file).',
      helpValue: '<name>',
    }),
    inventory: Flags.string({
      summary: 'Inventory file to write (default: the zkops.yaml in use, or a new one in the working directory).',
      helpValue: '<zkops.yaml>',
    }),
  }

  async run(): Promise<PlanResult | ChangeResult> {
    const { flags } = await this.parse(ConfigInventoryInit)
    const { config, connect, ensemble, inventory, timeout, exec, via } = flags
    const credentials = credentialFileOptions(flags)
    const live =
      connect === undefined
        ? undefined
        : { connect, timeoutMs: timeout, executor: exec === undefined ? undefined : { exec, via }, ...credentials }
    const executor = { exec, via, restart: flags.restart, config: flags['member-config'] }
    const { change, diffs } = await planInit({ config, live, ensemble, inventory, executor, credentials }, this.signal)
    this.print(fmtText(diffs, this.stdoutTerminal.style))
    return this.change(change, flags)
  }
}
