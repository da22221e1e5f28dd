import * as Args from '@oclif/core/args'
import { ZkopsCommand } from '../cli/base-command.ts'
import { findSchema, listSchemas } from '../operations/meta/schema.ts'
import { jsonText } from '../render/common/json.ts'
import type { JsonSchema } from '../schemas/index.ts'

export default class Schema extends ZkopsCommand {
  static override summary = "Print the JSON Schema of a command's result."
  static override description =
    'Fields may be added. The changelog has an upgrade step for any that is renamed, removed or changed in type. Without a name, list all schemas.'
  static override examples = [
    { description: 'Print the schema of log verify --json.', command: '<%= config.bin %> schema log verify' },
    { description: 'List all schemas.', command: '<%= config.bin %> schema' },
  ]
  static override related = ['explain', 'help', 'completion']
  static override completion = { name: 'schema' } as const
  static override strict = false
  static override args = { name: Args.string({ description: 'command name, "finding" or "error"' }) }

  async run(): Promise<{ schemas: readonly string[] } | JsonSchema> {
    const { argv } = await this.parse(Schema)
    if (argv.length === 0) {
      const schemas = listSchemas()
      this.print(`${schemas.join('\n')}\n`)
      return { schemas }
    }
    const schema = await findSchema(argv as string[])
    this.print(jsonText(schema))
    return schema
  }
}
