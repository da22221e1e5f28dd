import { runJava } from '../oracles/zookeeper.ts'
import type { TestEnsemble } from '../servers/ensemble.ts'

/** A change that ScriptedChanges.java made to a znode. */
export interface ScriptedChange {
  readonly change: string
  readonly path: string
  readonly session: string
  readonly cause: string | null
  /** The new data, or the last data of a deleted znode. It is undefined for an ACL change. */
  readonly data: string | null | undefined
}

export interface ScriptedSession {
  readonly session: string
  readonly timeoutMs: number
  readonly how: string
}

export interface ScriptedHistory {
  readonly changes: readonly ScriptedChange[]
  readonly sessions: readonly ScriptedSession[]
}

/** Runs ScriptedChanges.java against a server and waits until the session of its killed client has expired. */
export async function runScriptedChanges({ connect }: TestEnsemble, version: string): Promise<ScriptedHistory> {
  // The client of 3.4 does not connect under Java 14 and later.
  const client = version.startsWith('3.4') ? '3.5.10' : version
  const output = await runJava(client, 'ScriptedChanges', [connect, version, 'run'])
  await runJava(client, 'ScriptedChanges', [connect, version, 'await', '/story/killed'])
  const lines = output
    .trim()
    .split('\n')
    .map((line) => line.split('\t'))
  return {
    changes: lines.filter(([kind]) => kind !== 'session').map(toChange),
    sessions: lines
      .filter(([kind]) => kind === 'session')
      .map(([, session, timeout, how]) => ({ session: session!, timeoutMs: Number(timeout), how: how! })),
  }
}

function toChange([change, path, session, cause, data]: string[]): ScriptedChange {
  return {
    change: change!,
    path: path!,
    session: session!,
    cause: cause === '-' ? null : cause!,
    data: change === 'acl' ? undefined : data === 'null' ? null : data!.slice(1).replaceAll('\\n', '\n'),
  }
}
