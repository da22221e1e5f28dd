/* Preserves the fields of a deployed StatefulSet that the API server does not allow an update to change. */

import { isDeepStrictEqual } from 'node:util'
import { type Document, isNode, isSeq, parseDocument } from 'yaml'
import { finding } from '../../../../config/profiles/findings.ts'
import type { Finding } from '../../../../support/finding.ts'
import { quoted } from '../../../../support/shell-words.ts'
import type { NewFile } from '../files.ts'
import type { ReadFile } from '../output.ts'
import { kubectlFor, parseQuantity, STATEFUL_SET, type StatefulSet, statefulSetIn } from './statefulset.ts'

const CLAIMS = 'volumeClaimTemplates'
const IMMUTABLE_FIELDS = ['serviceName', 'podManagementPolicy', 'selector', CLAIMS]
export interface PreservedFields {
  readonly files: readonly NewFile[]
  readonly findings: readonly Finding[]
}

/**
 * Copies the immutable fields of the old StatefulSet into the new one, and reports claims that the user should expand.
 * Otherwise `kubectl apply` would accept a ConfigMap with a larger heap and then reject the StatefulSet.
 */
export function withImmutableFields(files: readonly NewFile[], before: ReadFile): PreservedFields {
  const file = files.find(({ name }) => name === STATEFUL_SET)
  const oldText = before(STATEFUL_SET)
  if (file === undefined || oldText === undefined) return { files, findings: [] }
  const oldManifest = parseDocument(oldText)
  const newManifest = parseDocument(file.text)
  const changes = immutableChanges(oldManifest, newManifest)
  if (changes.fields.length === 0) return { files, findings: [] }

  copySpecFields(changes.fields, oldManifest, newManifest)
  annotateClaims(newManifest, changes.grownClaims)
  const newText = newManifest.toString({ lineWidth: 0, flowCollectionPadding: false })
  const replicas = Number(newManifest.getIn(['spec', 'replicas']))
  return {
    files: files.map((other) => (other === file ? { ...file, text: newText } : other)),
    findings: [keptFieldsFinding(changes, oldText, newText, replicas)],
  }
}

type ClaimSize = readonly [claim: string, storage: string]

/** What the new manifest would change, although an update cannot. */
interface ImmutableChanges {
  readonly fields: readonly string[]
  readonly oldSizes: ReadonlyMap<string, string>
  readonly newSizes: ReadonlyMap<string, string>
  readonly grownClaims: readonly ClaimSize[]
}

function immutableChanges(oldManifest: Document, newManifest: Document): ImmutableChanges {
  const oldSizes = claimSizes(oldManifest)
  const newSizes = claimSizes(newManifest)
  const fields = changedImmutableFields(oldManifest, newManifest)
  if (fields.length === 0) return { fields, oldSizes, newSizes, grownClaims: [] }
  const grownClaims = [...newSizes].filter(([claim, size]) => parseQuantity(size) > parseQuantity(oldSizes.get(claim)!))
  return { fields, oldSizes, newSizes, grownClaims }
}

function annotateClaims(manifest: Document, grownClaims: readonly ClaimSize[]): void {
  const claims = specNode(manifest, CLAIMS)
  if (isNode(claims)) claims.commentBefore = grownClaims.length > 0 ? expansionComment(grownClaims) : null
}

function expansionComment(grownClaims: readonly ClaimSize[]): string {
  return ` These templates are immutable. Expand the claims of each pod to: ${sizesText(grownClaims)}.`
}

function sizesText(sizes: readonly ClaimSize[]): string {
  return sizes.map(([claim, size]) => `${claim} ${size}`).join(', ')
}

function keptFieldsFinding(changes: ImmutableChanges, oldText: string, newText: string, replicas: number): Finding {
  const { fields, oldSizes, newSizes, grownClaims } = changes
  const evidence = { fields, claims: Object.fromEntries(oldSizes), wanted: Object.fromEntries(newSizes) }
  const keptMessage = `the StatefulSet keeps its ${fields.join(', ')}, which an update cannot change`
  if (grownClaims.length === 0) return finding('generate.immutable-fields', 'info', keptMessage, { evidence })

  // The files cannot show whether the claims were expanded, so the user is warned only once for each size.
  const wasWarned = oldText.includes(expansionComment(grownClaims))
  const severity = wasWarned ? 'info' : 'warning'
  const message = `${keptMessage}, but the claims should grow to ${sizesText(grownClaims)}`
  const statefulSet = statefulSetIn(() => newText, '')
  const remedy = `If the storage class allows volume expansion, run: ${expandClaimsCommand(statefulSet, replicas, grownClaims)}`
  return finding('generate.immutable-fields', severity, message, { evidence, remedy })
}

function copySpecFields(fields: readonly string[], from: Document, to: Document): void {
  for (const field of fields) {
    const node = specNode(from, field)
    if (node === undefined) to.deleteIn(['spec', field])
    else to.setIn(['spec', field], node)
  }
}

/** Returns the YAML node with its comments, even for a scalar. */
function specNode(manifest: Document, field: string): unknown {
  const keepScalar = true
  return manifest.getIn(['spec', field], keepScalar)
}

/** Empty unless both manifests are valid and describe the same StatefulSet. */
function changedImmutableFields(oldManifest: Document, newManifest: Document): readonly string[] {
  // The pods can mount only the claims of their template, so the old fields are kept only if the claim names match too.
  const identity = (manifest: Document): string =>
    [manifest.getIn(['metadata', 'name']), ...claimSizes(manifest).keys()].join()
  if (oldManifest.errors.length + newManifest.errors.length > 0 || identity(oldManifest) !== identity(newManifest)) {
    return []
  }
  return IMMUTABLE_FIELDS.filter(
    (field) => !isDeepStrictEqual(oldManifest.toJS().spec?.[field], newManifest.toJS().spec?.[field]),
  )
}

function expandClaimsCommand(statefulSet: StatefulSet, replicas: number, sizes: readonly ClaimSize[]): string {
  const pods = Array.from({ length: replicas }, (_, i) => `${statefulSet.name}-${i}`)
  const commands = sizes.map(([claim, storage]) => {
    const names = pods.map((pod) => `${claim}-${pod}`)
    const patch = quoted(JSON.stringify({ spec: { resources: { requests: { storage } } } }))
    return `${kubectlFor(statefulSet)} patch pvc ${names.join(' ')} -p ${patch}`
  })
  return commands.join(' && ')
}

function claimSizes(manifest: Document): ReadonlyMap<string, string> {
  const claims = manifest.getIn(['spec', CLAIMS])
  const claimText = (i: number, ...path: readonly string[]): string =>
    String(manifest.getIn(['spec', CLAIMS, i, ...path]))
  const items = isSeq(claims) ? claims.items : []
  return new Map(
    items.map((_, i) => [claimText(i, 'metadata', 'name'), claimText(i, 'spec', 'resources', 'requests', 'storage')]),
  )
}
