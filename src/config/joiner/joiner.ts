/*
 * Creates the files of a new member from those of an existing one. A joiner must list all current members and itself
 * so that it finds the leader, and it must not be able to form an ensemble of its own:
 *
 *   a voter     lists the current members and itself as a participant. Voters join one at a time, because several
 *               empty servers that list each other could outvote the servers that have the data.
 *   observers   list the current members and all joining observers. Any number can join at once.
 *
 * In 3.6 and later, db.autocreate=false (without an `initialize` file) also stops an empty joiner from voting.
 */

import { isEntryKey } from '../ensemble.ts'
import { formatEntry } from '../java/properties.ts'
import type { Member, Setting } from '../member.ts'
import type { Joiner } from './addresses.ts'
import { buildCompanionFiles } from './autocreate.ts'
import { DYNAMIC_NAME, type JoinerFile, type JoinerInputs } from './inputs.ts'
import { buildZooCfg } from './zoo-cfg.ts'

export function joinerFiles(joiner: Joiner, inputs: JoinerInputs): readonly JoinerFile[] {
  const { present, joiners, layout } = inputs
  const entries = [...present, ...joiners.map(({ id, value }) => ({ key: `server.${id}`, value }))]
  const myid: JoinerFile = { name: 'myid', bytes: Buffer.from(`${joiner.id}\n`) }
  if (layout === 'static') {
    return [{ name: 'zoo.cfg', bytes: buildZooCfg(joiner, inputs, entries) }, myid, ...buildCompanionFiles(inputs)]
  }

  const membershipText = entries.map(({ key, value }) => `${formatEntry(key, value)}\n`).join('')
  return [
    { name: 'zoo.cfg', bytes: buildZooCfg(joiner, inputs, []) },
    { name: DYNAMIC_NAME, bytes: Buffer.from(membershipText, 'latin1') },
    myid,
    ...buildCompanionFiles(inputs),
  ]
}

/**
 * A member's server, group and weight entries in file order. Server entries are taken from `ensemble`, where wildcard
 * hosts may have been resolved.
 */
export function membershipLines({ settings, dynamic, ensemble }: Member): readonly Setting[] {
  const entries = new Map([...ensemble.servers.values()].map(({ setting }) => [setting.key, setting]))
  return [...settings.values(), ...(dynamic?.settings ?? [])]
    .filter(({ key }) => isEntryKey(key))
    .map((setting) => entries.get(setting.key) ?? setting)
}
