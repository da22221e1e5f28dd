/** Java 20 and later print a narrow no-break space before AM and PM. zkops prints the ordinary space of earlier releases. */
export function withOrdinarySpaces(toolkitOutput: string): string {
  return toolkitOutput.replaceAll(/(?<=:\d\d)\u202f(?=[AP]M )/g, ' ')
}
