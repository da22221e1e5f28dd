/* A diagnosis identifies the writer of a log only by its name, so the names are built and recognized here. */

const NUMBERED_SERVER = 'server '

/** Starts the name of a client. Its location follows. */
export const CLIENT_NAME = 'the client'

export const isClientName = (name: string): boolean => name.startsWith(CLIENT_NAME)

/** The name of a server whose id is known. `place` is its host or its log. */
export function numberedName(id: number, place?: string): string {
  return place === undefined ? `${NUMBERED_SERVER}${id}` : `${NUMBERED_SERVER}${id} (${place})`
}

export const isNumberedName = (name: string): boolean => name.startsWith(NUMBERED_SERVER)

export const idAndPlaceOf = (name: string): string => name.replace(NUMBERED_SERVER, '')

const NAME_WITH_PLACE = new RegExp(String.raw`${NUMBERED_SERVER}\d+ \(.*?\)`)

/** Removes the first name that has a place, so that the same message about two servers compares equal. */
export const withoutServerName = (message: string): string => message.replace(NAME_WITH_PLACE, '')
