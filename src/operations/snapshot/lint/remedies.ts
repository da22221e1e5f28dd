import type { TreeLocation } from '../../../input/open.ts'
import type { Finding } from '../../../support/finding.ts'
import { quoted } from '../../../support/shell-words.ts'

/** Adds the commands that empty a parent with too many children. Other findings are returned unchanged. */
export function withRemedy(finding: Finding, { location, config, logDir }: TreeLocation): Finding {
  const { code, path, remedy } = finding
  if (code !== 'tree.children-near-limit' || path == null || path === '/') return finding
  const source = [
    ...(location === undefined ? [] : [quoted(location)]),
    ...(config === undefined ? [] : ['--config', quoted(config)]),
    ...(logDir === undefined ? [] : ['--log-dir', quoted(logDir)]),
  ].join(' ')
  const live = `zkops znode rm ${quoted(path)} --recursive --keep-root`
  const offline = `zkops snapshot build ${source} --empty ${quoted(path)} --output emptied`
  const fallback = location === '-' ? '' : `, or if the servers cannot start: ${offline}`
  return { ...finding, remedy: `${remedy} To remove all of them: ${live}${fallback}` }
}
