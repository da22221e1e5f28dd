/* The tests have no container engine, so they compare the text of the Dockerfile with what the manifests need. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../helpers/cli/run.ts'

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8')
const captured = (text: string, pattern: RegExp): readonly string[] => [
  ...new Set([...text.matchAll(pattern)].map((match) => match[1]!)),
]

const dockerfile = read('Dockerfile')
const lastStage = dockerfile.split(/^FROM /m).at(-1)!
const manifests = readdirSync(join(ROOT, 'templates/kubernetes'))
  .map((name) => read(`templates/kubernetes/${name}`))
  .join('\n')
const { bin, files } = JSON.parse(read('package.json')) as { bin: { zkops: string }; files: readonly string[] }

test.each(['Dockerfile', 'docs/install.md'])('the command in %s builds the image that the manifests name', (file) => {
  const [image] = captured(read(file), /docker build -t (\S+) \./g)
  expect(captured(manifests, /image: (\w\S+)/g)).toEqual([image])
})

test('the manifests start only shells and zkops, which is in the PATH', () => {
  expect(captured(manifests, /command: \[([^,\]]+)/g).toSorted()).toEqual(['/bin/bash', '/bin/sh', 'zkops'])
  const [directory] = captured(lastStage, /^COPY --from=\S+ \S+ (\S+)$/gm)
  expect(lastStage).toContain(`ln -s ${directory}/${bin.zkops} /usr/local/bin/zkops`)
})

test("the default user is that of the pods, and any user can write the image's state directory", () => {
  const [user, group] = [/runAsUser: (\d+)/g, /runAsGroup: (\d+)/g].map((pattern) => captured(manifests, pattern))
  expect(captured(lastStage, /^USER (.*)/gm).at(-1)).toBe(`${user}:${group}`)
  const [state] = captured(lastStage, /XDG_STATE_HOME=(\S+)/g)
  expect(captured(lastStage, /mkdir -m 1777 (\S+)/g)).toEqual([state])
})

test('the image has the same major version of Node as the release files', () => {
  const [major] = captured(dockerfile, /\/node:(\d+)/g)
  expect(captured(read('.github/workflows/release.yml'), /container: node:(\d+)/g)).toEqual([major])
})

test('the build context has every file of the tarball that the build does not generate', () => {
  const context = captured(read('.dockerignore'), /^!(.*)/gm)
  expect(context.filter((path) => !existsSync(join(ROOT, path)))).toEqual([])
  expect(files.filter((path) => !context.includes(path.split('/')[0]!))).toEqual(['dist', 'oclif.manifest.json'])
})
