/* The manifest that lets empty members vote is kept out of the directory that `kubectl apply -f` reads. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { finding } from '../../../../config/profiles/findings.ts'
import type { Finding } from '../../../../support/finding.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { readText, templateFile } from '../templates.ts'

const LEGACY_PATH = 'kubernetes/first-start.yaml'

/** An ejected StatefulSet template may give instructions that depend on the manifest being next to it. */
export function firstStartPath(): string {
  const isLegacy = readText(templateFile('kubernetes/statefulset.yaml')!).includes('-f first-start.yaml')
  return isLegacy ? LEGACY_PATH : 'kubernetes/bootstrap/first-start.yaml'
}

/** The advice to apply the manifest is given only for a new ensemble. */
export function firstStartFindings(output: string, isNew: boolean): Finding[] {
  const manifest = join(output, firstStartPath())
  const legacy = join(output, LEGACY_PATH)
  if (manifest === legacy || existsSync(legacy)) {
    const message = `every "kubectl apply" of the directory that contains ${legacy} lets members without data vote`
    const remedy = `Once the ensemble serves, run: kubectl delete --ignore-not-found -f ${quoted(legacy)} && rm ${quoted(legacy)}`
    return [finding('generate.first-start', 'warning', message, { evidence: { manifest: legacy }, remedy })]
  }
  if (!isNew) return []
  const message = `a new ensemble on Kubernetes needs ${manifest} for its first start`
  return [finding('generate.first-start', 'info', message, { evidence: { manifest } })]
}
