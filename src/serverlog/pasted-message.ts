/*
 * Prepares a pasted message for the rules, which expect a server's exact text. A rule's literal is the fixed text that
 * the scanner searches for.
 */

import { isClientText, isServerText } from './record.ts'
import { LITERALS } from './rules/index.ts'

export const EXCEPTION_NAME = /(?<![\w.$])[\w.$]*\w(?:Exception|Error)\b/g
/** The exceptions of the JDK and Netty, which ZooKeeper itself logs. */
const PLATFORM_EXCEPTION =
  /^(?:java\.(?:net|io|nio|lang|util|security)|javax\.(?:net|security)|sun|io\.netty)\.|^(?:Annotated)?(?:Connect|Socket|UnknownHost|NoRoute|Unresolved|Closed|Bind|EOF|IO|OS|SSL|Runtime|Timeout)\w*$/
const NAMES_ZOOKEEPER = /keeper|\bzk|:(?:2181|2281|2888|3888)\b/i
const NETWORK_ERROR =
  /Connection (?:refused|reset)|(?:Connection|Operation|Read) timed out|No route to host|Network is unreachable|Broken pipe|Unresolved ?address|getaddrinfo|Too many connections|Address already in use|\b\w*(?:Connect|ConnectTimeout|NoRouteToHost|UnknownHost|Bind|SSL\w*)Exception/gi

export function normalizeMessage(message: string): string {
  const singleSpaced = message.replace(/[ \u00a0]+/g, ' ')
  return normalizeLiterals(withoutForeignErrors(singleSpaced))
}

/** Removes generic network errors from a message that names another library's exception and not ZooKeeper. */
function withoutForeignErrors(text: string): string {
  if (isServerText(text) || isClientText(text) || NAMES_ZOOKEEPER.test(text)) return text
  const isForeign = text.match(EXCEPTION_NAME)?.some((name) => !PLATFORM_EXCEPTION.test(name))
  return isForeign ? text.replace(NETWORK_ERROR, '') : text
}

/** Restores the case and spacing of the rules' literals in a message that was retyped or wrapped. */
function normalizeLiterals(message: string): string {
  let text = message
  for (const literal of LITERALS) {
    const pattern = literal.replace(/[.$]/g, '\\$&').replaceAll(' ', '\\s+')
    text = text.replace(new RegExp(pattern, 'gi'), () => literal)
  }
  return text
}
