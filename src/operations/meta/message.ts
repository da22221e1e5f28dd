/* Finds the code for a pasted message of a server or of the Java client. */
import { APPLICATION_EVIDENCE, codeOfServerMessage, type MessageCode } from '../../serverlog/lookup.ts'
import { SERVER_ERRORS } from '../../support/codes/server.ts'

/** Captures the words of "KeeperErrorCode = Session expired for /a", or the type in "KeeperException$NoNodeException". */
const KEEPER_EXCEPTION =
  /KeeperErrorCode = (\w+(?: [a-z]+)*?)(?= for |\s*$|[,.)]| Error)|KeeperException\$(\w+)Exception/m
/** The messages of KeeperException that differ from the names of their codes. */
const RENAMED: Readonly<Record<string, string>> = { directorynotempty: 'notempty', quotahasexceeded: 'quotaexceeded' }

export async function codeOfMessage(text: string): Promise<MessageCode | undefined> {
  const serverCode = await codeOfServerMessage(text)
  if (serverCode !== undefined) return serverCode
  const [, words, type] = KEEPER_EXCEPTION.exec(text) ?? []
  const name = (type ?? words ?? '').replaceAll(' ', '').toLowerCase()
  const code = Object.keys(SERVER_ERRORS).find(
    (candidate) => candidate.replaceAll('-', '') === `server.${RENAMED[name] ?? name}`,
  )
  return code === undefined ? undefined : { code, alternatives: [], details: { evidence: APPLICATION_EVIDENCE } }
}
