/* Reads the generated StatefulSet, and preserves the fields that the API server treats as immutable. */
import { isDeepStrictEqual } from 'node:util'
import { type Document, isNode, isSeq, parseDocument } from 'yaml'
import { finding } from '../../../../config/profiles/findings.ts'
import type { Finding } from '../../../../support/finding.ts'
import { quoted } from '../../../../support/shell-words.ts'
import type { NewFile } from '../files.ts'
import type { ReadFile } from '../output.ts'

const STATEFUL_SET = 'kubernetes/statefulset.yaml'
const CLAIMS = 'volumeClaimTemplates'
const IMMUTABLE_FIELDS = ['serviceName', 'podManagementPolicy', 'selector', CLAIMS]
const UNIT_PREFIXES = 'KMGTPE'

export interface StatefulSet {
  readonly name: string
  readonly namespace: string | undefined
  /** The name of the ZooKeeper container. */
  readonly container: string
  /** The container's memory limit, or NaN if it has none. */
  readonly memoryBytes: number
}

/**
 * Reads the names from the manifest, because a customized template may not use `ensemble`, which is only the default.
 */
export function statefulSetIn(read: ReadFile, ensemble: string): StatefulSet {
  const manifest = parseDocument(read(STATEFUL_SET) ?? '')
  const textAt = (...path: readonly (string | number)[]): string | undefined => manifest.getIn(path)?.toString()
  const containerPath = ['spec', 'template', 'spec', 'containers', 0]
  return {
    name: textAt('metadata', 'name') ?? ensemble,
    namespace: textAt('metadata', 'namespace'),
    container: textAt(...containerPath, 'name') ?? 'zookeeper',
    memoryBytes: parseQuantity(textAt(...containerPath, 'resources', 'limits', 'memory') ?? ''),
  }
}

export function kubectlFor({ namespace }: StatefulSet): string {
  return namespace === undefined ? 'kubectl' : `kubectl -n ${quoted(namespace)}`
}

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
  const oldSizes = claimSizes(oldManifest)
  // The new sizes must be read before the old claim templates replace them.
  const newSizes = claimSizes(newManifest)
  const fields = changedImmutableFields(oldManifest, newManifest)
  if (fields.length === 0) return { files, findings: [] }

  copySpecFields(fields, oldManifest, newManifest)
  const grownClaims = [...newSizes].filter(([claim, size]) => parseQuantity(size) > parseQuantity(oldSizes.get(claim)!))
  const wantedSizes = grownClaims.map(([claim, size]) => `${claim} ${size}`).join(', ')
  const comment = ` These templates are immutable. Expand the claims of each pod to: ${wantedSizes}.`
  const claims = specNode(newManifest, CLAIMS)
  if (isNode(claims)) claims.commentBefore = grownClaims.length > 0 ? comment : null
  const newText = newManifest.toString({ lineWidth: 0, flowCollectionPadding: false })
  const keptFiles = files.map((other) => (other === file ? { ...file, text: newText } : other))

  const evidence = { fields, claims: Object.fromEntries(oldSizes), wanted: Object.fromEntries(newSizes) }
  const keptMessage = `the StatefulSet keeps its ${fields.join(', ')}, which an update cannot change`
  if (grownClaims.length === 0) {
    return { files: keptFiles, findings: [finding('generate.immutable-fields', 'info', keptMessage, { evidence })] }
  }

  // The files cannot show whether the claims were expanded. If the old file already has the same YAML comment, the user
  // has been warned before, so the finding is only a note.
  const severity = oldText.includes(comment) ? 'info' : 'warning'
  const message = `${keptMessage}, but the claims should grow to ${wantedSizes}`
  const statefulSet = statefulSetIn(() => newText, '')
  const replicas = Number(newManifest.getIn(['spec', 'replicas']))
  const remedy = `If the storage class allows volume expansion, run: ${expandClaimsCommand(statefulSet, replicas, grownClaims)}`
  return { files: keptFiles, findings: [finding('generate.immutable-fields', severity, message, { evidence, remedy })] }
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

function expandClaimsCommand(
  statefulSet: StatefulSet,
  replicas: number,
  sizes: readonly (readonly [claim: string, storage: string])[],
): string {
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

/** Parses a Kubernetes quantity such as 20Gi or 1.5T. */
function parseQuantity(quantity: string): number {
  const [, unit = '', binary] = /([a-z]?)(i?)$/i.exec(quantity.replace(/^[\d.]+/, ''))!
  const power = unit === '' ? 0 : UNIT_PREFIXES.indexOf(unit.toUpperCase()) + 1
  return Number.parseFloat(quantity) * (binary ? 1024 : 1000) ** power
}
