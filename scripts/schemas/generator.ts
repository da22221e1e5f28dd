/* Configures ts-json-schema-generator, and corrects the types that it does not read as TypeScript does. */
import {
  AnnotatedType,
  BaseType,
  BasicAnnotationsReader,
  type ChainNodeParser,
  type Context,
  createFormatter,
  createParser,
  DEFAULT_CONFIG,
  type Definition,
  derefType,
  NullType,
  SchemaGenerator,
  StringType,
  ts,
  UndefinedType,
  UnionType,
} from 'ts-json-schema-generator'

const CONFIG = {
  ...DEFAULT_CONFIG,
  expose: 'none',
  topRef: false,
  jsDoc: 'basic',
  extraTags: ['asType', 'closed'],
  functions: 'comment',
  sortProps: false,
  encodeRefs: false,
} satisfies typeof DEFAULT_CONFIG

/** An alias of number or string with tags, such as Count. As an annotation, it would be lost in Pick and Omit. */
class RefinedScalar extends BaseType {
  readonly schema: Definition

  constructor(schema: Definition) {
    super()
    this.schema = schema
  }

  getId(): string {
    return JSON.stringify(this.schema)
  }
}

/** `conversions` replace types by name. The file of every visited type is added to `read`. */
export function createGenerator(
  program: ts.Program,
  conversions: ReadonlyMap<string, ts.TypeNode>,
  read: Set<ts.SourceFile>,
): SchemaGenerator {
  const checker = program.getTypeChecker()
  const parser = createParser(program, CONFIG, (chain) => {
    const parse = (node: ts.Node, context: Context): BaseType => (chain as ChainNodeParser).createType(node, context)
    const override = <T>(match: (node: ts.Node) => T | undefined, create: (found: T, context: Context) => BaseType) =>
      chain.addNodeParser({
        supportsNode: (node) => node.pos >= 0 && match(node) !== undefined,
        createType: (node, context) => create(match(node)!, context),
      })
    override((node) => {
      if (!node.getSourceFile().isDeclarationFile) read.add(node.getSourceFile())
      return conversions.get(node.kind === ts.SyntaxKind.BigIntKeyword ? 'bigint' : referenceName(node))
    }, parse)
    // The library reads NonNullable<T> as an object.
    override(
      (node) => (referenceName(node) === 'NonNullable' ? (node as ts.TypeReferenceNode).typeArguments![0] : undefined),
      (argument, context) => new UnionType(withoutNull(parse(argument, context))).normalize(),
    )
    override(
      (node) => refinedScalar(node),
      (schema) => new RefinedScalar(schema),
    )
    // Pick and Omit visit fields that they then drop. A marker defers the error until such a type is published.
    override(
      (node) => (hasNoJsonForm(checker, node) ? node.getText() : undefined),
      ($comment) => new AnnotatedType(new StringType(), { $comment }, false),
    )
  })
  const formatter = createFormatter(CONFIG, (chain) => {
    chain.addTypeFormatter({
      supportsType: (type) => type instanceof RefinedScalar,
      getDefinition: (type) => ({ ...(type as RefinedScalar).schema }),
      getChildren: () => [],
    })
  })
  return new SchemaGenerator(program, parser, formatter, CONFIG)
}

function referenceName(node: ts.Node): string {
  return ts.isTypeReferenceNode(node) ? node.typeName.getText() : ''
}

function withoutNull(type: BaseType): BaseType[] {
  const plain = derefType(type)
  if (plain instanceof UnionType) return plain.getTypes().flatMap(withoutNull)
  return plain instanceof NullType || plain instanceof UndefinedType ? [] : [type]
}

function refinedScalar(node: ts.Node): Definition | undefined {
  if (!ts.isTypeAliasDeclaration(node) || !['number', 'string'].includes(node.type.getText())) return undefined
  const tags = new BasicAnnotationsReader(new Set(CONFIG.extraTags)).getAnnotations(node)
  return tags && { type: node.type.getText() as 'number' | 'string', ...tags }
}

/** True for classes, and for platform types such as Map or Buffer. */
function hasNoJsonForm(checker: ts.TypeChecker, node: ts.Node): boolean {
  if (['', 'Array', 'ReadonlyArray', 'Promise'].includes(referenceName(node))) return false
  const named = checker.getSymbolAtLocation((node as ts.TypeReferenceNode).typeName)
  const symbol = named && named.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(named) : named
  const declaration = symbol?.declarations?.[0]
  if (declaration === undefined || ts.isClassDeclaration(declaration)) return true
  return ts.isInterfaceDeclaration(declaration) && declaration.getSourceFile().isDeclarationFile
}
