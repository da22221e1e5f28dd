/* Compares the rule for x509 identities with the JVM's X500Principal. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { subjectFault } from '../../../src/change/znodes/x509-name.ts'
import { runJava } from '../../helpers/oracles/zookeeper.ts'
import { SEED } from '../../helpers/runner/sample.ts'

const TYPES = ['CN', 'CN', 'O', 'OU', 'C', 'L', 'ST', 'UID', 'STREET', 'street', 'cn', '2.5.4.3', '2.5.4.5']
const RARE_TYPES = ['emailAddress', 'serialNumber', 'OID.2.5.4.12', ' CN', 'CN ']
const PIECES = [
  'a',
  'app',
  'B',
  'a b',
  '.',
  '@',
  ':',
  '/',
  '*',
  'é',
  '日',
  ' ',
  '=',
  '#',
  '"',
  '<',
  '\\,',
  '\\+',
  '\\=',
]
const ESCAPES = ['\\\\', '\\#', '\\;', '\\"', '\\ ', '\\C3\\A9', '\\2C', '\\00']
const text = fc.array(fc.constantFrom(...PIECES, ...ESCAPES), { maxLength: 3 }).map((pieces) => pieces.join(''))
const value = fc.oneof({ arbitrary: text, weight: 5 }, fc.constantFrom('#0c016a', '#13016A', '#02012a'))
const attribute = fc.tuple(fc.constantFrom(...TYPES, ...RARE_TYPES), value).map((parts) => parts.join('='))
const name = fc
  .tuple(fc.array(attribute, { minLength: 1, maxLength: 3 }), fc.constantFrom(',', ',', ',', ', ', ';'))
  .map(([attributes, separator]) => attributes.join(separator))

async function identitiesOf(names: readonly string[]): Promise<readonly string[]> {
  return (await runJava('3.9.7', 'SubjectOracle', [], `${names.join('\n')}\n`)).split('\n').slice(0, -1)
}

/**
 * Java misreads some names that it prints for a certificate. It drops a space before escaped bytes at the end of a
 * value, and can take a comma after an escaped backslash for an escaped comma. This spelling avoids both.
 */
const withHexEscapes = (given) => given.replaceAll('\\\\', '\\5C').replace(/\\? /g, '\\20')

test('accepts the names that Java prints, and refuses those that it would print differently', async () => {
  const typed = ['CN=a \\00', 'O=\\00\\\\,C=a', ...(await fc.sample(name, { seed: SEED, numRuns: 5000 }))]
  const identities = await identitiesOf(typed)
  const presentable = identities.filter((identity) => identity !== 'invalid')
  expect(presentable.length).toBeGreaterThan(1000)
  expect(presentable.filter((identity) => subjectFault(identity) !== undefined)).toEqual([])
  const printed = new Set(await identitiesOf(typed.map(withHexEscapes)))
  // A server rejects an ACL with a name that Java cannot parse.
  const unmatchable = typed.filter((given, i) => ![given, 'invalid'].includes(identities[i]!) && !printed.has(given))
  expect(unmatchable.length).toBeGreaterThan(1000)
  expect(unmatchable.filter((given) => subjectFault(given) === undefined)).toEqual([])

  const mistakes = [
    'CN=a=b',
    'CN=a#1',
    'O=M\\C3\\BCller',
    'street=Main',
    'dc=org',
    'emailAddress=ops@example.org',
    '2.5.4.3=a',
  ]
  const corrected = await identitiesOf(mistakes)
  expect(mistakes.map(subjectFault)).toEqual(mistakes.map((given, i) => `write ${given} as ${corrected[i]}`))
})
