import { example } from '../../cli/base-command.ts'
import { ChangeCommand } from '../../cli/change-command.ts'
import { directoryFlag } from '../../cli/flags/common.ts'
import { listTemplates, planEject, type TemplatesResult } from '../../operations/config/generate/templates.ts'
import { fmtText } from '../../render/config/fmt.ts'
import { templatesText } from '../../render/config/profiles.ts'
import type { ChangeResult, PlanResult } from '../../support/change.ts'

export default class ConfigTemplates extends ChangeCommand {
  static override summary = 'List the templates for config generate, or export them for editing.'
  static override description =
    'Templates are text files with {{name}} placeholders, for zoo.cfg, java.env, the systemd unit and more. Profiles are listed too. Files in ~/.config/zkops/templates (or under XDG_CONFIG_HOME) override built-in files of the same name.\n\n--eject copies all active templates to a directory. Keep only the files that you edit, so that the rest are updated with zkops.'
  static override examples = [
    example('List all templates and their sources.'),
    example('Preview an export for editing.', '--eject templates --dry-run'),
  ]
  static override related = ['config generate', 'config profiles', 'config detect', 'config lint']
  static override flags = {
    eject: directoryFlag({ summary: 'Directory to copy the templates to.' }),
  }

  async run(): Promise<TemplatesResult | PlanResult | ChangeResult> {
    const { flags } = await this.parse(ConfigTemplates)
    if (flags.eject === undefined) return this.present(listTemplates(), templatesText)
    const { change, diffs } = planEject(flags.eject)
    this.print(fmtText(diffs, this.stdoutTerminal.style))
    return this.change(change, flags)
  }
}
