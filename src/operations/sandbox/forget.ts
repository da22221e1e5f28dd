import { readdir, rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { type EnsembleName, journalsOf } from '../../change/ensemble/find.ts'
import { readRecords, removeRecord } from '../../change/znodes/records.ts'
import { stateFileOf } from '../../ensemble/state/state.ts'

/** Deletes the records of a removed ensemble, so that they do not apply to a new one with the same name or ports. */
export async function forgetEnsemble(name: EnsembleName): Promise<void> {
  const journals = await journalsOf(name)
  const files = [...(await stateFilesOf(name.ensemble)), ...journals.map(({ file }) => file)]
  for (const { file, members } of (await readRecords()).journals) {
    if (members.some((member) => name.members.includes(member))) await removeRecord(file)
  }
  await Promise.all(files.map((file) => rm(file, { force: true })))
}

/** Lists the files with the health check state of the ensemble and its servers, including any alert silence. */
async function stateFilesOf(ensemble: string): Promise<readonly string[]> {
  const file = stateFileOf(ensemble)
  const prefix = basename(file, '.json')
  const names = await readdir(dirname(file)).catch(() => [])
  return names
    .filter((name) => name.startsWith(prefix) && /^(\.server-\d+)?\.json(\.|$)/.test(name.slice(prefix.length)))
    .map((name) => join(dirname(file), name))
}
