/*
 * The first-start manifest lets pods without data vote. A new ensemble needs it to form its first quorum, but it must
 * not be applied again with the other manifests.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { finding } from '../../../../config/profiles/findings.ts'
import type { Finding } from '../../../../support/finding.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { verbatim } from '../templates.ts'

const LEGACY_FIRST_START_PATH = 'kubernetes/first-start.yaml'

/**
 * The path of the manifest that lets empty members vote. It is normally outside the directory that `kubectl apply -f`
 * reads. If the instructions in a customized (ejected) StatefulSet template expect it in that directory, it stays
 * there.
 */
export function firstStartPath(): string {
  const template = verbatim('kubernetes/statefulset.yaml')
  return template.includes('-f first-start.yaml') ? LEGACY_FIRST_START_PATH : 'kubernetes/bootstrap/first-start.yaml'
}

/**
 * Warns if the first-start manifest is in the directory that is applied routinely. Otherwise, for a new ensemble only,
 * advises applying that manifest.
 */
export function firstStartFindings(outputDirectory: string, isNewEnsemble: boolean): Finding[] {
  const manifest = join(outputDirectory, firstStartPath())
  const legacyManifest = join(outputDirectory, LEGACY_FIRST_START_PATH)
  if (manifest === legacyManifest || existsSync(legacyManifest)) {
    const message = `every "kubectl apply" of the directory that contains ${legacyManifest} lets members without data vote`
    const remedy = `Once the ensemble serves, run: kubectl delete --ignore-not-found -f ${quoted(legacyManifest)} && rm ${quoted(legacyManifest)}`
    return [finding('generate.first-start', 'warning', message, { evidence: { manifest: legacyManifest }, remedy })]
  }
  if (!isNewEnsemble) return []
  const message = `a new ensemble on Kubernetes needs ${manifest} for its first start`
  return [finding('generate.first-start', 'info', message, { evidence: { manifest } })]
}
