/* Removes the fields that a logging layout puts around a message. */

/** "2026-01-02 03:04:05,678 [myid:1] - WARN  [thread:Class@12] - " */
const STOCK_PREFIX = /^\S+ \S+ \[myid:[^\]]*\] - \w+ +\[.*?@[\d?-]+\](?:\[.*?\])? - /
/** An optional time, a level, and optionally "[thread] logger - ". */
const OTHER_PREFIX =
  /^(?:[\d[].{0,120}?\b)?(?:INFO|WARN|ERROR|FATAL)\b[\]:]? +(?:(?:\[.{1,200}?\] +)?(?:[\w.$:@]+ +)?--? )?/
/** "TIME  WARN 12 --- [thread] logger : " */
const SPRING_PREFIX = /^(?:\S+ ){0,2} *[A-Z]{4,5} \d+ --- \[.{1,200}?\] [\w.$]+ +: /

/** Kafka's layout names the logger after the message. */
const LOGGER_SUFFIX = / \(org\.apache\.zookeeper[\w.$]*\)(?: \[.*\])?$/

/** The message without the time, thread and logger of the layout. */
export function messageOf(text: string): string {
  const line = text.trim()
  const message = line.replace(STOCK_PREFIX, '').replace(SPRING_PREFIX, '')
  return (message === line ? line.replace(OTHER_PREFIX, '') : message).replace(LOGGER_SUFFIX, '')
}
