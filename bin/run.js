#!/usr/bin/env node
// This file is CommonJS (bin/package.json), because Node's loader of ES modules takes longer than many commands.
if (Number.parseInt(process.versions.node, 10) < 26) {
  // The PATH of cron or a monitoring agent may select an old Node.js. Nagios would read exit code 1 as WARNING.
  const message = `zkops requires Node.js 26 or later, but ${process.execPath} is ${process.version}`
  const nagios = /(^| )--format[ =]nagios( |$)/.test(process.argv.join(' '))
  if (nagios) console.log(`ZOOKEEPER UNKNOWN: ${message}`)
  else console.error(`error: ${message}\nInstall a newer Node.js, or put its directory first in PATH.`)
  process.exit(nagios ? 3 : 4)
}
const { readFileSync } = require('node:fs')
const { dirname } = require('node:path')

const root = dirname(__dirname)
const argv = process.argv.slice(2)
const words = argv.filter((word) => !['--json', '--verbose', '--no-color', '--no-progress'].includes(word))

process.stdout.on('error', (error) => {
  // the reader of the pipe has seen enough (| head)
  if (error.code === 'EPIPE') process.exit()
  throw error
})
// Otherwise, "version" is a word that also asks the servers.
const isOwnVersion = ['--version', '-v'].includes(words[0]) || (words[0] === 'version' && argv.includes('--json'))
if (words.length === 1 && isOwnVersion) {
  const { name, version } = JSON.parse(readFileSync(`${root}/package.json`, 'utf8'))
  process.stdout.write(`${name}/${version} ${process.platform}-${process.arch} node-${process.version}\n`)
} else {
  require('../dist/start.cjs').start(argv, root)
}
