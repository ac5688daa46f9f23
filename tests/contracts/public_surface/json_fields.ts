/**
 * Lists the JSON fields and enumerated values that hb prints, from the types of the printed values.
 */
import { fileURLToPath } from "node:url";
import { createProjectSync, ts } from "@ts-morph/bootstrap";

const SOURCE = fileURLToPath(new URL("../../../src/", import.meta.url));
/** The functions that print JSON, and the position of the printed value among their arguments. */
const PRINTERS = new Map([["jsonLines", 0], ["answerJson", 1]]);

/**
 * Returns one line for each JSON field or enumerated value that hb prints, such as `json
 * /api/v1/status snapshot.phase = "joined"`.
 */
export function jsonFields(): string[] {
  const declarations = (name: string, from: RegExp, to: string) => [
    fileURLToPath(import.meta.resolve(name)).replace(from, to),
  ];
  const project = createProjectSync({
    compilerOptions: {
      strict: true,
      target: ts.ScriptTarget.ESNext,
      module: ts.ModuleKind.Preserve,
      jsx: ts.JsxEmit.Preserve,
      types: [],
      paths: {
        valibot: declarations("valibot", /\.mjs$/, ".d.mts"),
        hono: declarations("hono", /\.js$/, ".d.ts"),
      },
    },
  });
  project.addSourceFileAtPathSync(`${SOURCE}cli/mod.ts`);
  const program = project.createProgram();
  const checker = program.getTypeChecker();
  const lines: string[] = [];
  const visit = (node: ts.Node, output: string): void => {
    if (ts.isCallExpression(node)) {
      const [callee, [first]] = [node.expression.getText(), node.arguments];
      if (callee === "app.get" && first && ts.isStringLiteral(first)) output = first.text;
      const printed = node.arguments[PRINTERS.get(callee) ?? -1];
      const fields = printed ? fieldsOf(checker, checker.getTypeAtLocation(printed), "", []) : [];
      lines.push(...fields.map((field) => `json ${output} ${field}`));
    }
    ts.forEachChild(node, (child) => visit(child, output));
  };
  for (const file of program.getSourceFiles()) {
    if (file.fileName.startsWith(SOURCE)) visit(file, file.fileName.replace(/^.*\/|\.tsx?$/g, ""));
  }
  return lines;
}

function fieldsOf(
  checker: ts.TypeChecker,
  type: ts.Type,
  path: string,
  outer: ts.Type[],
): string[] {
  if (outer.includes(type)) return [];
  const inner = (each: ts.Type, at: string) => fieldsOf(checker, each, at, [...outer, type]);
  if (type.isUnion()) return type.types.flatMap((each) => inner(each, path));
  if (type.isStringLiteral()) return [`${path} = ${JSON.stringify(type.value)}`];
  const { Any, Unknown, Never, Null, Undefined } = ts.TypeFlags;
  if (type.flags & (Any | Unknown | Never | Null | Undefined)) return [];
  const scalar = [checker.getStringType(), checker.getNumberType(), checker.getBooleanType()]
    .find((each) => checker.isTypeAssignableTo(type, each));
  if (scalar) return [`${path}: ${checker.typeToString(scalar)}`];
  if (checker.isArrayLikeType(type)) return inner(type.getNumberIndexType()!, `${path}[]`);
  const tag = type.getProperty("kind");
  const kind = tag && checker.getTypeOfSymbol(tag);
  const variant = kind?.isStringLiteral() ? `${path}(${kind.value})` : path;
  return [
    ...checker.getIndexInfosOfType(type).flatMap((index) => inner(index.type, `${path}{}`)),
    ...type.getProperties().flatMap((property) =>
      inner(
        checker.getTypeOfSymbol(property),
        `${property === tag ? path : variant}.${property.name}`,
      )
    ),
  ];
}
