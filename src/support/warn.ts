/* Warnings about how input was interpreted. Unlike findings, they are not part of a result and survive an error. */
import { channel } from 'node:diagnostics_channel'

const warnings = channel('zkops.warning')
const announcements = channel('zkops.announcement')

export function warn(text: string): void {
  warnings.publish(text)
}

/** Reports an event, such as a lost connection. Unlike `warn`, repeated messages are not suppressed. */
export function announce(text: string): void {
  announcements.publish(text)
}

/** Calls `listener` once for each distinct warning, and for every announcement. */
export function onWarning(listener: (text: string) => void): void {
  announcements.subscribe((text) => listener(String(text)))
  const seen = new Set<unknown>()
  warnings.subscribe((text) => {
    if (!seen.has(text)) listener(String(text))
    seen.add(text)
  })
}
