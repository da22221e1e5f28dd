/* Packages of others of which zkops ships code: bundled in dist/, compiled into the kernels, and the native client. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

export interface ShippedPackage {
  /** From the root of the checkout; not there when it is optional and left out. */
  readonly folder: string
  readonly name: string
  readonly version: string
  /** An SPDX expression. */
  readonly license: string
}

interface Lock {
  readonly packages: Readonly<Record<string, { version: string; license: string; dev?: boolean }>>
}

/** A tool for development, but its library of functions is in every module that it compiles. */
const COMPILED_IN = 'node_modules/assemblyscript'

/** Some packages of the AWS SDK are published without the licence text that all of them share. */
const AWS_SDK_LICENSE = '../client-s3/LICENSE'

export function shippedPackages(root: string): readonly ShippedPackage[] {
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as Lock
  return Object.entries(packages)
    .filter(([folder, { dev }]) => folder !== '' && (!dev || folder === COMPILED_IN))
    .map(([folder, { version, license }]) => {
      return { folder, name: folder.split('node_modules/').at(-1)!, version, license }
    })
}

/** The text of THIRD-PARTY-LICENSES. */
export function thirdPartyLicenses(root: string): string {
  const texts = shippedPackages(root)
    .filter(({ folder }) => existsSync(join(root, folder)))
    .map(({ folder, name, version, license }) =>
      [`${name} ${version} (${license})`, ...licenseTexts(join(root, folder))].join('\n\n'),
    )
  return `zkops contains work of others, under these licences.\n\n${texts.join(`\n\n${'-'.repeat(80)}\n\n`)}\n`
}

function licenseTexts(folder: string): readonly string[] {
  const texts = licenseFiles(folder).map(readText)
  return basename(folder) === 'pako' ? [...texts, pakoZlibLicense(folder)] : texts
}

/** pako's LICENSE has only the MIT text. The Zlib text, for its port of zlib, is published only in its source map. */
function pakoZlibLicense(folder: string): string {
  const { sourcesContent } = JSON.parse(readText(join(folder, 'dist/pako.mjs.map'))) as { sourcesContent: string[] }
  const notice = /^\/\/ \(C\) .*Jean-loup Gailly.*(?:\n\/\/.*)+/m.exec(sourcesContent.join('\n'))?.[0]
  if (notice === undefined) throw new Error(`${folder} has no text of the Zlib licence`)
  return notice.replaceAll(/^\/\/ ?/gm, '')
}

/** Also those of what a package has taken in, as the native client has the C client of ZooKeeper. */
function licenseFiles(folder: string): readonly string[] {
  const found = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => !file.includes('node_modules') && isLicense(join(folder, file)))
    .sort()
  if (found.length === 0 && basename(dirname(folder)) === '@aws-sdk') return [join(folder, AWS_SDK_LICENSE)]
  if (found.length === 0) throw new Error(`${folder} has no text of its licence`)
  return found.map((file) => join(folder, file))
}

function isLicense(file: string): boolean {
  return /^(licen[cs]e|notice|copying)/i.test(basename(file))
}

function readText(file: string): string {
  return readFileSync(file, 'utf8').replaceAll('\r\n', '\n').trim()
}
