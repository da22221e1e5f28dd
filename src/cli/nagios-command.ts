import { nagiosFailure } from '../render/health/nagios.ts'
import { ServerDownError } from '../support/errors.ts'
import { ZkopsCommand } from './base-command.ts'
import { describeError } from './error-text.ts'
import { ExitCode, noMemberResponds } from './exit-codes.ts'

const NAGIOS_CODE = { ok: 0, warning: 1, critical: 2, unknown: 3 } as const

interface Verdict {
  readonly status: keyof typeof NAGIOS_CODE
  readonly members: readonly { readonly state: string }[]
}

export function exitCodeOfStatus({ status, members }: Verdict, format: string): number {
  if (format === 'nagios') return NAGIOS_CODE[status]
  if (status === 'ok') return ExitCode.Ok
  return noMemberResponds(members) ? ExitCode.Unreachable : ExitCode.Findings
}

/** A command that is also a Nagios plugin. With `--format nagios`, it reports errors in the plugin format. */
export abstract class NagiosCommand extends ZkopsCommand {
  // The manifest generator stops at the first base class that declares no static properties.
  static override enableJsonFlag = true

  /** A plugin writes only to stdout, and reports errors there too, including invalid flags. */
  protected override async catch(error: unknown): Promise<unknown> {
    if (!/(^|\s)--format[ =]nagios(\s|$)/.test(this.argv.join(' '))) return super.catch(error)
    const { json } = describeError(error, { bin: this.config.bin, command: this.id, argv: this.argv })
    const status = error instanceof ServerDownError ? 'critical' : 'unknown'
    this.output.write(nagiosFailure(status, json.error.message))
    process.exitCode = NAGIOS_CODE[status]
    return undefined
  }
}
