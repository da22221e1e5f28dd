import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example } from '../../../cli/base-command.ts'
import { ChangeCommand } from '../../../cli/change-command.ts'
import { defaultAddress } from '../../../cli/default-input.ts'
import { configFlag } from '../../../cli/flags/common.ts'
import {
  CREDENTIAL_FILES,
  credentialFileOptions,
  LIVE,
  LOGIN,
  loginOptions,
  SUDO_PASSWORD,
} from '../../../cli/flags/live.ts'
import { planInit } from '../../../operations/config/inventory/init.ts'
import type { JobReadiness } from '../../../operations/config/inventory/job-needs.ts'
import { fmtText } from '../../../render/config/fmt.ts'
import { readinessText } from '../../../render/config/readiness.ts'
import type { ChangeResult, PlanResult } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'

type InitResult = (PlanResult | ChangeResult) & {
  readonly jobs: readonly JobReadiness[]
}

export default class ConfigInventoryInit extends ChangeCommand {
  static override summary = 'Create or update the ensemble inventory, zkops.yaml.'
  static override description = [
    'Find the members of an ensemble from this host or from one address, try the way to each, and save what cannot be found again. The result says which jobs are ready, and what the others lack. The short form is "zkops init".',
    "The members can also be read from a client port, a zoo.cfg or a directory of members' files. Then pass --exec to let zkops reach their hosts. The login and TLS flags are saved too, without any password. At a terminal, so is the login of zkCli.sh.",
    'An existing inventory keeps its other entries and its comments. Changes are shown as a diff first, and the old file is kept.',
  ].join('\n\n')
  static override examples = [
    example('Preview the inventory of the ensemble on this host.', '--dry-run'),
    example('Save an address as zkops.yaml.', 'ssh://zk1 --sudo --ensemble prod --execute'),
    example('Preview an inventory built from one zoo.cfg.', '--config conf/zoo.cfg --ensemble prod --dry-run'),
    example(
      'Build a separate inventory from the files of all members.',
      '--config members --ensemble staging --inventory inventories/zkops.yaml --execute',
    ),
  ]
  static override related = ['ensemble status']
  static override args = {
    address: Args.string({
      description:
        'one member: ssh://[USER@]HOST, docker://NAME, podman://NAME, kubectl://[NAMESPACE/]POD or host:port (default: this host)',
    }),
  }
  static override flags = {
    config: configFlag({
      summary: 'Configuration file of a member, or a directory with a subdirectory per member.',
      exclusive: ['connect', 'sudo'],
    }),
    connect: { ...LIVE.connect, summary: 'The same as ADDRESS.' },
    sudo: LIVE.sudo,
    ...SUDO_PASSWORD,
    ...LOGIN,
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
      summary: 'Name of the ensemble entry (default in a new file: main, or at a prompt a name from ADDRESS).',
      helpValue: '<name>',
    }),
    inventory: Flags.string({
      summary: 'Inventory file to write (default: the zkops.yaml in use, or a new one in the working directory).',
      helpValue: '<zkops.yaml>',
    }),
  }

  protected override needsNamedServer = false

  async run(): Promise<InitResult> {
    const { args, flags } = await this.parse(ConfigInventoryInit)
    const { config, ensemble, inventory, timeout, exec, via, sudo } = flags
    const hasTargetFlag = config !== undefined || flags.connect !== undefined
    if (args.address !== undefined && hasTargetFlag) {
      throw new ZkopsError('usage', 'pass only one of ADDRESS, --connect and --config')
    }

    const connect = config === undefined ? (args.address ?? flags.connect ?? defaultAddress(this.targets)) : undefined
    const credentials = { ...loginOptions(flags), ...credentialFileOptions(flags) }
    const relay = exec === undefined ? undefined : { exec, via }
    const options = { connect, sudo, timeoutMs: timeout, executor: relay, ...credentials }
    const source = { live: () => this.targets.live(options), discovery: () => this.targets.discovery(options) }
    const live = connect === undefined ? undefined : { connect, timeoutMs: timeout, ...source }
    const executor = { exec, via, restart: flags.restart, config: flags['member-config'] }
    const proposesName = process.stderr.isTTY && !flags.execute && !flags['dry-run'] && !this.jsonEnabled()
    const { change, diffs, jobs } = await planInit(
      { config, live, ensemble, inventory, executor, credentials, proposesName },
      this.signal,
    )

    this.print(fmtText(diffs, this.stdoutTerminal.style))
    const result = await this.change(change, flags)
    this.print(readinessText(jobs, this.stdoutTerminal.style))
    return { ...result, jobs }
  }
}
