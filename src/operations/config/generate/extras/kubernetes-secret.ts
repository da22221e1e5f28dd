/*
 * Every role that may view a namespace reads its ConfigMaps, so files with a secret go into a Secret. The rendered text
 * is edited, which covers ejected templates too.
 */

import type { NewFile } from '../files.ts'
import { CONFIG_MAP } from '../membership/lists.ts'
import { STATEFUL_SET } from './statefulset.ts'

const KIND = /^kind: *ConfigMap *$/m
const DATA = /^data:/m

/** Leaves the manifests as they are unless both have the expected form. */
export function withFilesInSecret(manifests: readonly NewFile[], name: string): readonly NewFile[] {
  const textOf = (path: string): string => manifests.find((manifest) => manifest.name === path)!.text
  const [files, statefulSet] = [textOf(CONFIG_MAP), textOf(STATEFUL_SET)]
  const volume = new RegExp(`configMap:(\\s+)name:(?= *"?${name}"? *$)`, 'gm')
  if (!isConfigMap(files) || !DATA.test(files) || statefulSet.match(volume) === null) return manifests

  const editedTexts = new Map([
    [CONFIG_MAP, files.replace(KIND, 'kind: Secret').replace(DATA, 'stringData:')],
    [STATEFUL_SET, statefulSet.replace(volume, 'secret:$1secretName:')],
  ])
  return manifests.map((manifest) => ({ ...manifest, text: editedTexts.get(manifest.name) ?? manifest.text }))
}

export const isConfigMap = (manifest: string): boolean => KIND.test(manifest)
