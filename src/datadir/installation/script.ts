import { scriptTemplate } from '../../support/script-template.ts'
import { quoted } from '../../support/shell-words.ts'

/** The shell functions of templates/exec/installation.sh, with everything that they need. */
export function installationLibrary(): string {
  const services = `services_awk=${quoted(scriptTemplate('services.awk'))}`
  const launcher = `launcher_script=${quoted(scriptTemplate('launcher.sh'))}`
  return [services, launcher, ...['account.sh', 'processes.sh', 'installation.sh'].map(scriptTemplate)].join('\n')
}
