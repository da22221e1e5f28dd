import * as Args from '@oclif/core/args'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { formatFlag, zookeeperRelease } from '../../cli/flags/common.ts'
import { MEMBERS } from '../../cli/flags/input.ts'
import { LINT_CHECKS, LINT_POLICY, lintedMembers, reachesLevel } from '../../cli/flags/lint.ts'
import { RUNNING, runningOptions } from '../../cli/flags/live.ts'
import { hasAbandonedLookups } from '../../config/files/names.ts'
import { type LintResult, lintConfigs } from '../../operations/config/lint.ts'
import { listExplanations } from '../../operations/meta/explain.ts'
import { lintText } from '../../render/config/lint.ts'
import { sarifText } from '../../render/config/sarif.ts'
import { isHostAddress, parseHostAddress } from '../../support/host-address.ts'

export default class ConfigLint extends ZkopsCommand {
  static override summary = 'Lint zoo.cfg and JVM flags for errors and risky settings.'
  static override description = [
    "Report whether each release line accepts a file, with the server's own message. Also find misspelled keys, unsafe settings, timeout and memory problems, exposed ports and differences between members. The worst findings come first; notes are counted unless you pass --verbose.",
    'myid, the dynamic file and the launcher environment are read with each file. Files whose server lists share a host count as one ensemble. Without files, those of this host are read, or with --connect ssh://HOST or --ensemble those of all members. Where dataDir does not exist, myid is not checked unless you pass --check-files.',
    'To accept a finding, pass --ignore or add the comment line "# zkops-ignore: CODE -- reason" to the file. The exit code is 1 if a remaining finding reaches the level of --fail-on.',
  ].join('\n\n')
  static override examples = [
    example('Lint the server of this host.'),
    example('Lint all members through ssh.', '-c ssh://zk1 --sudo'),
    example('Lint one file for 3.8.', 'conf/zoo.cfg --zookeeper 3.8'),
    example(
      'Run in CI, with one finding ignored, and print SARIF.',
      'members --fail-on high --ignore config.no-autopurge --format sarif',
    ),
  ]
  static override related = ['config explain', 'config diff', 'config fmt', 'config convert', 'roll config']
  static override completion = { configs: 'config' } as const
  static override archiveInputs = ['configs']
  static override strict = false
  static override args = {
    configs: Args.string({
      description: 'configuration files, directories that contain them, or - for standard input',
    }),
  }
  static override flags = {
    zookeeper: zookeeperRelease({
      summary:
        'ZooKeeper release or release line (default: parse for every release line, and apply the rules of the exact releases that the members run, else of 3.9, or of 3.10 if its keys are used).',
    }),
    ...LINT_CHECKS,
    ...LINT_POLICY,
    ...RUNNING,
    member: MEMBERS.member,
    format: formatFlag(['sarif']),
  }

  async run(): Promise<LintResult> {
    const { argv, flags: typedFlags } = await this.parse(ConfigLint)
    const inputFlags = { ...typedFlags, config: undefined }
    // Like --ensemble, the address of another host selects all members, so that their differences are found.
    const namesOtherHost = isHostAddress(typedFlags.connect) && parseHostAddress(typedFlags.connect!).scheme !== 'local'
    const flags = namesOtherHost
      ? inputFlags
      : await this.withDefaultInput(inputFlags, argv as string[], { inPlace: true, members: 'all' })
    const paths = flags.config === undefined ? (argv as string[]) : [flags.config]
    const members = lintedMembers(paths, flags, this.targets)

    // Members whose files are linted are also queried, but they have to respond only with --live.
    const memberTarget = members === undefined ? undefined : { sudo: flags.sudo, timeoutMs: flags.timeout }
    const liveTarget = runningOptions(flags) ?? memberTarget
    const isLive = flags.live || liveTarget !== undefined
    const isOptional = members === undefined ? undefined : !flags.live
    const result = await lintConfigs({
      paths,
      members,
      zookeeper: flags.zookeeper,
      checkFiles: flags['check-files'],
      user: flags.user,
      resolve: flags.resolve,
      detect: flags.detect,
      live: isLive
        ? { target: liveTarget && this.targets.lazy(liveTarget), timeoutMs: flags.timeout, isOptional }
        : undefined,
      ignore: flags.ignore,
      signal: this.signal,
    })

    if (flags.format === 'sarif') {
      const explanations = await listExplanations(result.findings.map(({ code }) => code))
      this.print(sarifText(this.completed(result), explanations, this.config.version))
    } else {
      this.print(
        lintText(this.completed(result), this.stdoutTerminal.style, (finding) =>
          reachesLevel([finding], flags['fail-on']),
        ),
      )
    }
    this.noteOtherHosts(inputFlags)
    process.exitCode = reachesLevel(result.findings, flags['fail-on']) ? ExitCode.Findings : ExitCode.Ok
    // An abandoned DNS lookup would keep the process alive. The output is complete before the callback runs.
    if (hasAbandonedLookups()) setImmediate(() => process.exit())
    return result
  }
}
