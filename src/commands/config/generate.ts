import * as Flags from '@oclif/core/flags'
import { example } from '../../cli/base-command.ts'
import { ChangeCommand, type ExecutionFlags } from '../../cli/change-command.ts'
import { REPO } from '../../cli/flags/backup.ts'
import { type FlagValues, zookeeperRelease } from '../../cli/flags/common.ts'
import {
  LOAD,
  MACHINE,
  MEMBER_DIRECTORIES,
  MEMBERS,
  OUTPUT,
  RECONFIG,
  rejectProfileFlags,
} from '../../cli/flags/generate.ts'
import { INSTALL, installOptions } from '../../cli/flags/install.ts'
import { askSecret } from '../../cli/terminal/ask-secret.ts'
import {
  EXTRAS,
  type ExplainedResult,
  type GenerateOptions,
  generateConfig,
  JOB_KINDS,
  LOG_DEVICES,
} from '../../operations/config/generate/generate.ts'
import { readSuperuser } from '../../operations/config/generate/superuser.ts'
import { detectedText } from '../../render/config/detected.ts'
import { explainedText, groupedDiffsText, groupedPlan, nextStepsText } from '../../render/config/generate.ts'
import { ZkopsError } from '../../support/errors.ts'

export default class ConfigGenerate extends ChangeCommand {
  static override summary = 'Generate zoo.cfg, deployment files and scheduled backup jobs.'
  static override description =
    'Write a directory for each member with zoo.cfg, the dynamic file, myid, java.env, a systemd unit, a logging configuration and an install script. Running members get only zoo.cfg, java.env and myid. With --install, the hosts of --inventory or --connect are checked, installed, started and verified.\n\n--reconfig prepares the ensemble for "zkops reconfig add" and protects it with a superuser. --with adds files for Compose, Kubernetes, Prometheus, Nagios, cron and systemd timers, and --repo adds backup jobs. Containers also get a zkops.yaml. Templates in ~/.config/zkops/templates override the built-in ones.\n\nWithout --profile, only the jobs and monitoring files of --with are written, for the ensemble of this host, an address or an inventory. The servers keep their configuration.\n\nThe output is linted first. Nothing is written (exit 5) if a server could not start with it, or if it replaces files whose membership cannot safely change to the new one by restarts. Changes are shown as a diff, the old files are kept, and the steps that deploy them are printed.'
  static override examples = [
    example(
      'Generate three members with 8 GiB of memory and an SSD for the logs.',
      '--profile medium --ram 8GiB --log-dir /ssd/zookeeper --log-device ssd --server zk1,zk2,zk3 --output generated --execute',
    ),
    example('Generate cron jobs for a running ensemble.', '--with cron --output jobs -c ssh://zk1 --sudo --execute'),
    example('Use the members of an inventory.', '--profile small --inventory zkops.yaml --output generated --dry-run'),
    example(
      'Show the reason for every value, without writing.',
      '--profile small --server zk1,zk2,zk3 --output generated --explain --dry-run',
    ),
    example(
      'Size from existing data, and add Kubernetes and Prometheus files.',
      '--profile medium --from-data version-2 --server 1=zk1 2=zk2 3=zk3 --with kubernetes prometheus --output generated --execute',
    ),
  ]
  static override related = ['config profiles', 'config templates', 'config detect', 'config lint', 'data init']
  static override completion = { '--profile': 'profile' } as const
  static override archiveInputs = ['--log-dir', '--from-data', '--from-logs']
  static override flags = {
    profile: Flags.string({
      summary: 'Profile name (see "zkops config profiles") or profile file. Optional with --with.',
      atLeastOne: ['profile', 'with'],
    }),
    ...MEMBERS,
    zookeeper: zookeeperRelease({ summary: 'ZooKeeper release or release line (default: 3.9).' }),
    ...MEMBER_DIRECTORIES,
    ...MACHINE,
    'log-device': Flags.option({ summary: 'Type of the device that holds dataLogDir.', options: LOG_DEVICES })(),
    ...LOAD,
    with: Flags.option({ summary: 'Additional files to generate.', options: EXTRAS, multiple: true, delimiter: ',' })(),
    jobs: Flags.option({
      summary: 'Jobs to generate for cron or systemd (default: health and purge, and backup with --repo).',
      options: JOB_KINDS,
      multiple: true,
      delimiter: ',',
    })(),
    ...REPO,
    ...OUTPUT,
    ...INSTALL,
    ...RECONFIG,
  }

  async run(): Promise<ExplainedResult> {
    const { flags, metadata } = await this.parse(ConfigGenerate)
    const { install, 'jute-maxbuffer': limit } = flags
    this.needsNamedServer = install
    if (flags.output === undefined && flags.with !== undefined) {
      throw new ZkopsError('usage', '--with requires --output')
    }
    if (install && flags.server !== undefined) {
      throw new ZkopsError(
        'usage',
        '--install needs an inventory, which says how to reach the hosts: pass --inventory in place of --server',
      )
    }

    if (flags.profile === undefined) {
      const typedFlags = Object.keys(flags).filter((name) => !metadata.flags[name]?.setFromDefault)
      rejectProfileFlags(flags.with!, typedFlags)
      return this.generateJobs(flags, !typedFlags.includes('name'))
    }

    const memberSource = await this.memberSource(flags)
    const login = { reconfig: flags.reconfig, user: flags['auth-user'], file: flags['password-file'] }
    const superuser = await readSuperuser(login, (question) => askSecret(question, this.signal))
    const limitSetting = metadata.flags['jute-maxbuffer']?.setFromDefault ? [] : [`jute.maxbuffer=${limit}`]
    const options = {
      profile: flags.profile,
      servers: flags.server ?? [],
      output: flags.output,
      ...memberSource,
      ...jobOptions(flags),
      dataDir: flags['data-dir'],
      hasDefaultDataDir: metadata.flags['data-dir']?.setFromDefault === true,
      logDir: flags['log-dir'],
      confDir: flags['conf-dir'],
      zookeeperHome: flags['zookeeper-home'],
      set: [...limitSetting, ...(flags.set ?? [])],
      heap: flags.heap,
      jvmFlags: flags['jvm-flag'],
      detect: flags.detect,
      superuser,
      acceptUnsafe: flags.accept === 'unsafe',
      facts: factsOf(flags),
    }

    const dataSource = {
      location: flags['from-data'],
      logDir: flags['from-logs'],
      juteMaxbuffer: limit,
      ...this.context,
    }
    const planInstalled = async (resolvedOptions: GenerateOptions) => {
      const installer = await import('../../operations/install/generate.ts')
      return installer.planInstalled(resolvedOptions, (await installOptions(flags, this.targets, this.context))!)
    }
    const { change, diffs, members, evidence, next, isUpdate, detected } = await generateConfig(
      options,
      dataSource,
      install ? planInstalled : undefined,
    )

    const { style } = this.stdoutTerminal
    this.print(detectedText(detected))
    if (flags.explain) this.print(explainedText(members, evidence, style))
    this.print(groupedDiffsText(diffs, style))
    const plan = this.jsonEnabled() || install ? change.plan : groupedPlan(change.plan, flags.output!, style)
    const result = await this.change({ ...change, plan }, flags)
    this.print(nextStepsText(this.completed({ next }).next, isUpdate))
    return { ...result, next, ...(flags.detect && { detected }), ...(flags.explain && { members, evidence }) }
  }

  private async generateJobs(
    flags: FlagValues<typeof ConfigGenerate.flags> & ExecutionFlags,
    hasDefaultName: boolean,
  ): Promise<ExplainedResult> {
    const { planJobs } = await import('../../operations/config/generate/installed/plan.ts')
    const { inventory, ensemble, connect, sudo } = flags
    const selector = { inventory, ensemble, connect, sudo }
    const target = await this.targets.base({ ...selector, reaches: 'hosts' })
    const saved = await this.targets.saved(selector)
    const options = {
      ...jobOptions(flags),
      hasDefaultName,
      output: flags.output!,
      sudo: sudo === true,
      target,
      saved,
      signal: this.signal,
    }
    const { change, diffs, next } = await planJobs(options)

    const { style } = this.stdoutTerminal
    this.print(groupedDiffsText(diffs, style))
    const plan = this.jsonEnabled() ? change.plan : groupedPlan(change.plan, options.output, style)
    const result = await this.change({ ...change, plan }, flags)
    this.print(nextStepsText(this.completed({ next }).next, false))
    return { ...result, next }
  }

  /** Without --server, the members are those of the target. */
  private async memberSource(
    flags: FlagValues<typeof ConfigGenerate.flags>,
  ): Promise<Pick<GenerateOptions, 'inventory' | 'ensemble' | 'saved' | 'found'>> {
    const { server, inventory, ensemble, connect, sudo, install } = flags
    if (server !== undefined || (inventory !== undefined && connect === undefined && !install)) {
      const saved = inventory === undefined ? undefined : await this.targets.saved({ inventory, ensemble })
      return { inventory, ensemble, saved }
    }
    const selector = { inventory, ensemble, connect, sudo }
    const target = connect === undefined ? await this.targets.listed(selector) : await this.targets.base(selector)
    if (target?.source.kind === 'host') return { found: target }
    const saved = target && (await this.targets.saved(selector))
    if (saved !== undefined) return { inventory: saved.file, ensemble: saved.base.ensemble!, saved }
    throw new ZkopsError('usage', 'missing one of --connect or --inventory or --server', { missing: 'argument' })
  }
}

/** The options that apply with and without a profile. */
function jobOptions(flags: FlagValues<typeof ConfigGenerate.flags>) {
  const { name, zookeeper, jobs, repo } = flags
  const backup = repo === undefined ? undefined : { repo, endpoint: flags['s3-endpoint'] }
  return { name, zookeeper, jobs, backup, extras: flags.with ?? [], mailTo: flags['mail-to'] }
}

/** The machine and the load, as far as the flags describe them. */
function factsOf(flags: FlagValues<typeof ConfigGenerate.flags>): GenerateOptions['facts'] {
  return {
    ramBytes: flags.ram,
    cores: flags.cores,
    sessions: flags.sessions,
    watches: flags.watches,
    logDevice: flags['log-device'],
    logDeviceBytes: flags['log-device-size'],
    dataBytes: flags['data-size'],
    writesPerSecond: flags['write-rate'],
    roundTripMs: flags['round-trip'],
  }
}
