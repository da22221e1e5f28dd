import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { defaultDuration, duration, fileFlag } from '../../cli/flags/common.ts'
import { LIVE, liveOptions } from '../../cli/flags/live.ts'
import { hasTargetFlag } from '../../config/inventory/target.ts'
import { type CertsResult, checkCertificates } from '../../operations/health/certs/check.ts'
import { certsText } from '../../render/health/certs.ts'

const UNREACHABLE_STATES = ['closed', 'silent', 'unreachable']

export default class HealthCerts extends ZkopsCommand {
  static override summary = 'Check TLS certificates for expiry, host names and trust.'
  static override description =
    'Inspect the certificates on the client, quorum, election and AdminServer ports, and the key and trust stores in zoo.cfg (JKS, PKCS12, PEM). Report expiry dates, host name mismatches, members that do not trust each other, and servers that present a different certificate than their store holds.\n\nQuorum and election ports are probed only if zoo.cfg or --quorum-tls shows that they use TLS. Each probe is one handshake, which the server may log as a disconnect. Store passwords are never printed.\n\nFILES are certificates (PEM, DER), stores or configurations. With only FILES, no server is contacted. A certificate is verified against --tls-ca and --tls-servername, if given.\n\nExits with 0 only if the result is OK, with 4 if no port responds and there is no store, and otherwise with 1.'
  static override examples = [
    example('Check the stores of this host and the ports of all members.'),
    example('Check all members through ssh.', '-c ssh://zk1 --sudo'),
    example('Check a certificate file, as JSON.', 'server.pem --warn-before 60d --json'),
  ]
  static override related = ['health check', 'health canary', 'health network', 'health forecast']
  static override completion = { files: 'file' } as const
  static override args = {
    files: Args.string({
      description: 'certificates, stores, configuration files, or directories with a subdirectory per member',
    }),
  }
  static override strict = false
  static override flags = {
    ...LIVE,
    config: { ...LIVE.config, summary: 'Configuration file whose stores are checked, with the ports of its members.' },
    'quorum-tls': Flags.boolean({
      summary: 'Assume that quorum TLS is enabled, and probe the quorum and election ports too.',
    }),
    quiet: Flags.boolean({ char: 'q', summary: 'Print nothing if the status is ok.' }),
    'store-password-file': fileFlag({ summary: 'File with the password of the stores in FILES.' }),
    'warn-before': duration({ summary: 'Warning threshold for the time until expiry.', ...defaultDuration('30d') }),
    'critical-before': duration({ summary: 'Critical threshold for the time until expiry.', ...defaultDuration('7d') }),
  }

  async run(): Promise<CertsResult> {
    const { flags, argv } = await this.parse(HealthCerts)
    const result = await checkCertificates({
      live: argv.length === 0 || hasTargetFlag(flags) ? await this.target(flags, 'hosts') : null,
      credentials: liveOptions(flags),
      files: argv as string[],
      storePasswordFile: flags['store-password-file'],
      quorumTls: flags['quorum-tls'],
      warnMs: flags['warn-before'],
      criticalMs: flags['critical-before'],
      signal: this.signal,
    })
    process.exitCode = exitCodeOf(result)
    const isSilent = flags.quiet && result.status === 'ok'
    return isSilent ? result : this.present(result, certsText)
  }
}

function exitCodeOf({ status, ports, stores }: CertsResult): number {
  const isUnreachable = stores.length === 0 && ports.every(({ state }) => UNREACHABLE_STATES.includes(state))
  if (isUnreachable) return ExitCode.Unreachable
  return status === 'ok' ? ExitCode.Ok : ExitCode.Findings
}
