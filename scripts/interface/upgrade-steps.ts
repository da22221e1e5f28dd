/* Decides whether the changelog tells users about a line that has left the interface. */

/** The upgrade steps of the releases after `version`, each as the texts that it has in backticks. */
export function upgradeStepsAfter(version: string, changelog: string): readonly (readonly string[])[] {
  const [newerReleases = ''] = changelog.split(`\n## ${version} `)
  const sections = newerReleases.split(/^#+ /m).filter((section) => section.startsWith('Upgrade steps'))
  const steps = sections.flatMap((section) => section.split(/^- /m))
  return steps.map((step) => [...step.matchAll(/`([^`]+)`/g)].map(([, text]) => text!))
}

/** Whether one step names the subject of a line of describe.ts: a flag or a JSON field together with its command. */
export function isAnnounced(line: string, steps: readonly (readonly string[])[]): boolean {
  return steps.some((texts) => subjectsOf(line).every((spellings) => spellings.some((name) => mentions(texts, name))))
}

/** Everything that a step must name, each with the names that stand for it. */
function subjectsOf(line: string): readonly (readonly string[])[] {
  const [kind, subject = '', detail = ''] = line.split(' ')
  const command = subject.replaceAll(':', ' ')
  switch (kind) {
    case 'command':
    case 'argument':
      return [[command]]
    case 'flag':
      return [[command], [detail]]
    case 'json':
      return [[subject.replaceAll('-', ' '), subject.replace('-', ' ')], detail.match(/(?<=\.)\w+/g) ?? ['--json']]
    case 'word-flag':
      return [[/: (\S+)/.exec(line)![1]!]]
    case 'word':
      return [[line.slice('word '.length).split(' -> ')[0]!]]
    default:
      return [[subject]]
  }
}

function mentions(texts: readonly string[], name: string): boolean {
  const wholeName = new RegExp(`(?<![\\w-])${RegExp.escape(name)}(?![\\w-])`)
  return texts.some((text) => wholeName.test(text))
}
