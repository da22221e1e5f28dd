import * as Args from '@oclif/core/args'
import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { membersOfInput, type SelectingFlags } from '../../cli/default-input.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { BACKUP_SOURCE } from '../../cli/flags/backup.ts'
import { fileFlag } from '../../cli/flags/common.ts'
import { DATA_DIR_FLAGS, MEMBER } from '../../cli/flags/input.ts'
import { DEFAULT_JSON_LIMIT, LOG_HISTORY_FLAGS, LOG_INPUTS_ARG } from '../../cli/flags/log.ts'
import { DECODE, valueOptions } from '../../cli/flags/value.ts'
import { logHistory } from '../../datadir/history/log-history.ts'
import { resolveSelection } from '../../datadir/read/log-selection.ts'
import { openInput } from '../../input/open.ts'
import { historyRenderer } from '../../render/log/history.ts'
import { historyDocument } from '../../render/log/history-json.ts'
import type { HistoryJson } from '../../render/log/json-types.ts'
import { warn } from '../../support/warn.ts'
import { parseZnodePath } from '../../support/znode-path.ts'

export default class LogHistory extends ZkopsCommand {
  static override summary = 'Show the history of a znode, and who changed or deleted it.'
  static override description =
    'Print each change with its zxid, time, session, data diff, versions and ACL. Deletions show their cause: a request, a multi, a closed or expired session, an empty container, or a TTL. State before the first available record is shown as unknown.\n\n--audit adds the user and client address from the audit logs of all members (3.6 and later). Unless log files are passed, an absolute path is read on the host of every member.\n\nAn empty history exits with 0 and prints the searched zxid range to stderr. A damaged log is read up to the damage, and the exit code is 3.'
  static override examples = [
    example('Show the history of a znode in the logs of this host.', '/app/config'),
    example('Show that of a subtree, through ssh.', '/app --recursive -c ssh://zk1 --sudo'),
    example(
      'Find who deleted a znode, in a copy of the logs.',
      '/app/queue/item-0000000001 version-2 --audit zookeeper_audit.log',
    ),
  ]
  static override related = ['log dump', 'log session', 'snapshot show', 'znode restore', 'snapshot build']
  static override completion = { znode: 'znode' } as const
  static override archiveInputs = ['files', '--config', '--log-dir']
  static override strict = false
  static override args = {
    znode: Args.string({ description: 'znode path', required: true }),
    files: LOG_INPUTS_ARG,
  }
  static override flags = {
    recursive: Flags.boolean({ summary: 'Include all descendants.', char: 'r', default: false }),
    audit: fileFlag({
      summary: 'Server audit logs, uncompressed or gzip, that supply the user and client address.',
      multiple: true,
    }),
    decode: DECODE,
    ...LOG_HISTORY_FLAGS,
    ...DATA_DIR_FLAGS,
    ...MEMBER,
    ...BACKUP_SOURCE,
  }

  protected override exitsOnClosedPipe = true

  async run(): Promise<HistoryJson | undefined> {
    const { argv, args, flags } = await this.parse(LogHistory)
    const isJson = this.jsonEnabled()
    const path = parseZnodePath(args.znode)
    const logPaths = argv.slice(1) as string[]
    const logs = await openInput({ ...this.input(flags), logPaths, window: flags, needsState: true }, 'logs')
    this.report(logs.findings)
    const window = await resolveSelection(flags, logs)
    const inputs = [...logPaths, flags.repo]
    const audit = await this.auditLogs(flags.audit, flags, inputs)

    const options = { format: flags.format, style: this.stdoutTerminal.style, ...valueOptions(flags) }
    const document = historyDocument(path, flags.recursive, options)
    const write = isJson ? document.events : historyRenderer(options, (text) => this.output.write(text))
    const defaultLimit = isJson ? DEFAULT_JSON_LIMIT : undefined
    const parts = logHistory({
      ...logs,
      path,
      recursive: flags.recursive,
      window,
      audit: audit.logs,
      data: options.data,
      decode: flags.decode,
      limit: flags.limit ?? defaultLimit,
    })

    for await (const part of parts) {
      if (part.kind === 'events') {
        write(part)
        if (part.events.some(({ audited }) => audited?.match === 'none')) audit.gaps.forEach(warn)
        continue
      }
      document.end(part)
      if (!isJson) this.reportAfterOutput(part.findings)
      if (part.kind === 'done') {
        await this.noteAuditLog(flags, inputs)
        const result = document.result(part)
        return { ...result, findings: [...logs.findings, ...result.findings] }
      }
      if (!part.readable) process.exitCode = ExitCode.Input
    }
    return undefined
  }

  private async noteAuditLog(
    flags: SelectingFlags & { readonly audit: string[] | undefined },
    inputs: readonly (string | undefined)[],
  ): Promise<void> {
    if (flags.audit !== undefined || !this.isTextOutput) return
    const servers = await membersOfInput(flags, inputs, this.targets)
    const server = servers.find(({ id }) => id === this.targets.member)
    if (server === undefined) return
    const { auditAdvice } = await import('../../input/audit-advice.ts')
    this.noteCoverage(await auditAdvice(server, this.signal))
  }

  private async auditLogs(paths: string[] | undefined, flags: SelectingFlags, inputs: readonly (string | undefined)[]) {
    if (paths === undefined) return { logs: [], gaps: [] }
    const { findAuditLogs } = await import('../../input/audit-logs.ts')
    return findAuditLogs(paths, await membersOfInput(flags, inputs, this.targets), this.context)
  }
}
