// Compiles the optional native packages that this Node cannot load yet: npm run native
// `allowScripts` in package.json keeps `npm ci` from doing so, because the demo and `npm test` need neither of them.
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { execa } from 'execa'

process.chdir(fileURLToPath(new URL('..', import.meta.url)))
const names = ['kerberos', 'zookeeper']

/** @param {string} name */
async function build(name) {
  const cwd = `node_modules/${name}`
  if (!existsSync(cwd)) throw new Error('it is not installed; run npm ci --include=optional')
  const loading = await execa(process.execPath, ['-e', `require('./build/Release/${name}.node')`], {
    cwd,
    reject: false,
  })
  if (!loading.failed) return
  console.error(`compiling the ${name} package`)
  await execa('npm', ['run', 'install'], { cwd })
}

for (const [i, { status, reason }] of (await Promise.allSettled(names.map(build))).entries()) {
  if (status === 'fulfilled') continue
  console.error(`error: cannot compile the ${names[i]} package: ${reason.message}`)
  console.error('It needs make, a C++ compiler, Python and, for Kerberos, libkrb5-dev.')
  process.exitCode = 1
}
