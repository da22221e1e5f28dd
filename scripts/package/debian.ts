/* A Debian package of the folder that runs by itself, with manual pages and completion where the system looks for them. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, extname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { systemLibraryDirectory } from './system-libraries.ts'

export interface DebianPackage {
  readonly version: string
  readonly description: string
  /** Name and address. */
  readonly maintainer: string
  readonly date: Date
  /** The version of the included runtime. */
  readonly node: string
}

const COMPLETIONS = {
  bash: 'usr/share/bash-completion/completions/zkops',
  zsh: 'usr/share/zsh/vendor-completions/_zkops',
  fish: 'usr/share/fish/vendor_completions.d/zkops.fish',
}

const OVERRIDES = 'usr/share/lintian/overrides/zkops'

/** Moves `tree` into `work`. Returns the file's name, in `release`. */
export function makeDeb(about: DebianPackage, tree: string, work: string, release: string): string {
  const root = join(work, 'root')
  const zipped = (content: string | Uint8Array) => gzipSync(content, { level: 9 })
  const put = (file: string, content: string | Uint8Array) => {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), content)
  }
  const lib = join(root, 'usr/lib/zkops')
  mkdirSync(dirname(lib), { recursive: true })
  renameSync(tree, lib)
  mkdirSync(join(root, 'usr/bin'))
  symlinkSync('../lib/zkops/bin/zkops', join(root, 'usr/bin/zkops'))

  for (const [shell, file] of Object.entries(COMPLETIONS)) {
    put(file, execFileSync(join(lib, 'bin/zkops'), ['completion', shell]))
  }
  for (const page of readdirSync(join(lib, 'dist/man'))) {
    put(`usr/share/man/man${extname(page).slice(1)}/${page}.gz`, zipped(readFileSync(join(lib, 'dist/man', page))))
  }
  put('usr/share/doc/zkops/copyright', copyright(about))
  put('usr/share/doc/zkops/changelog.gz', zipped(changelog(about, readFileSync('CHANGELOG.md', 'utf8'))))
  put(OVERRIDES, '# Node brings its own libraries\nzkops: embedded-library *\n')
  for (const moved of ['dist/man', 'LICENSE']) rmSync(join(lib, moved), { recursive: true })

  const architecture = execFileSync('dpkg', ['--print-architecture'], { encoding: 'utf8' }).trim()
  const size = execFileSync('du', ['-sk', '--apparent-size', join(root, 'usr')], { encoding: 'utf8' }).split('\t')[0]!
  put('DEBIAN/md5sums', execFileSync('sh', ['-c', 'find usr -type f | LC_ALL=C sort | xargs md5sum'], { cwd: root }))
  put(
    'DEBIAN/control',
    `Package: zkops
Version: ${about.version}
Architecture: ${architecture}
Maintainer: ${about.maintainer}
Installed-Size: ${size}
Depends: ${dependencies(lib, work)}
Recommends: libgssapi-krb5-2
Suggests: default-jre-headless, maven
Section: admin
Priority: optional
Description: ${about.description}
 Reads and repairs transaction logs and snapshots, checks health, changes the
 members of running ensembles and restarts them one after the other.
 .
 Node.js ${about.node} is inside. Java and Maven are for sandboxes only.
`,
  )
  execFileSync('chmod', ['-R', 'u=rwX,go=rX', root])
  const file = `zkops_${about.version}_${architecture}.deb`
  // gzip: xz takes a minute for a fifth less
  execFileSync('dpkg-deb', ['--build', '--root-owner-group', '-Zgzip', '-z4', root, join(release, file)], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  return file
}

/** What the binaries need of the system, by the symbols that they use. */
function dependencies(lib: string, work: string): string {
  mkdirSync(join(work, 'debian'))
  writeFileSync(join(work, 'debian/control'), 'Source: zkops\n\nPackage: zkops\nArchitecture: any\n')
  const binaries = execFileSync('find', [lib, '-name', 'node', '-type', 'f', '-o', '-name', '*.node'], {
    encoding: 'utf8',
  })
  const found = execFileSync(
    'dpkg-shlibdeps',
    ['-O', `-l${systemLibraryDirectory()}`, ...binaries.trim().split('\n')],
    {
      cwd: work,
      encoding: 'utf8',
      // it warns of all that the addon uses of Node itself
      stdio: 'pipe',
    },
  )
  return found.replace('shlibs:Depends=', '').trim()
}

function copyright({ description, node }: DebianPackage): string {
  return `zkops: ${description}
Copyright (c) the authors of zkops
License: Apache-2.0, see /usr/share/common-licenses/Apache-2.0

Work of others that is inside, under its own licences:

  /usr/lib/zkops/dist/THIRD-PARTY-LICENSES
  /usr/lib/zkops/runtime/LICENSE         (Node.js v${node})
`
}

/** The newest part of CHANGELOG.md as Debian writes it. */
function changelog({ version, maintainer, date }: DebianPackage, markdown: string): string {
  const items = markdown.split(/^## .*\n/m)[1]!.trim()
  const lines = items
    .replaceAll(/^ {2}/gm, '    ')
    .replaceAll(/^- /gm, '  * ')
    .replaceAll(/^### (.*)\n/gm, '  [ $1 ]')
    .replaceAll(/^(?=\S)/gm, '  ')
  const day = date.toUTCString().replace('GMT', '+0000')
  return `zkops (${version}) unstable; urgency=medium\n\n${lines}\n\n -- ${maintainer}  ${day}\n`
}
