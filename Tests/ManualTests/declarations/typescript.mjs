// Prints the exports of a TypeScript package's entry points, as JSON. ../reference_page.py describes the fields.
//
//   node typescript.mjs COMPILER PACKAGE
//
// COMPILER is the folder of the package `typescript`. Types are copied from the source and never inferred, so that every
// version of the compiler prints the same.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, join } from "node:path";

const [compiler, folder] = process.argv.slice(2);
const ts = createRequire(import.meta.url)(compiler);
const manifest = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
const entryPoints = Object.entries(manifest.exports)
  .filter(([, { types }]) => types)
  .map(([path, { types }]) => [join(manifest.name, path), join(folder, "src", `${basename(types, ".d.ts")}.ts`)]);
const options = { noLib: true, types: [], module: ts.ModuleKind.Node16, target: ts.ScriptTarget.ES2022 };
const program = ts.createProgram(entryPoints.map(([, file]) => file), options);
const checker = program.getTypeChecker();

function doc(node) {
  const source = node.getSourceFile().text;
  const comments = (ts.getLeadingCommentRanges(source, node.pos) ?? []).map(({ pos, end }) => source.slice(pos, end));
  return (comments.findLast((each) => each.startsWith("/**")) ?? "").slice(3, -2).replace(/^ *\* ?/gm, "").trim();
}

const has = (node, flag) => Boolean(ts.getCombinedModifierFlags(node) & flag);
const nameOf = (node) => node.name?.getText() ?? "constructor";

/** Names that start with a tilde are only for the compiler. */
const isPublic = (node) =>
  !has(node, ts.ModifierFlags.NonPublicAccessibilityModifier) &&
  !/^(#|"~)/.test(nameOf(node)) &&
  !doc(node).includes("@internal");

/** Without what only steers the inference, and the `undefined` that an optional member allows anyway. */
const typeText = (node) =>
  node
    .getText()
    .replace(/\[(\w+)\]\[\1 extends unknown \? 0 : never\]|Given<(\w+)>/g, "$1$2")
    .replace(/(\?: [^;{}]*?) \| undefined(?=;| })/g, "$1");

const typeParameters = (node) => (node.typeParameters ? `<${node.typeParameters.map((each) => each.getText()).join(", ")}>` : "");

function parameter(node) {
  const usual = node.initializer?.getText();
  const mark = node.questionToken || usual === "{}" ? "?" : "";
  const type = node.type ? `: ${typeText(node.type)}` : "";
  return `${node.dotDotDotToken ? "..." : ""}${nameOf(node)}${mark}${type}${usual && !mark ? ` = ${usual}` : ""}`;
}

function form(name, node) {
  const call = `${name}${typeParameters(node)}(${node.parameters.map(parameter).join(", ")})`;
  if (ts.isConstructorDeclaration(node)) return { code: call, doc: doc(node) };
  if (!node.type) throw new Error(`${name} needs a return type`);
  return { code: `${call}: ${typeText(node.type)}`, doc: doc(node) };
}

/** The implementation of an overloaded function is no part of the API. */
const overloads = (nodes) => (nodes.length > 1 ? nodes.filter((node) => !node.body) : nodes);

function field(node) {
  const type = typeText(node.type ?? node.initializer);
  const name = nameOf(node) + (node.questionToken ? "?" : "");
  return { name, type: node.questionToken ? type.replace(/ \| undefined$/, "") : type, doc: doc(node) };
}

function addMembers(entry, all) {
  const members = all.filter((node) => isPublic(node) && !has(node, ts.ModifierFlags.Override));
  const isMethod = (node) => ts.isFunctionLike(node) && !ts.isAccessor(node) && !ts.isConstructorDeclaration(node);
  entry.fields.push(...members.filter((node) => !ts.isFunctionLike(node) || ts.isGetAccessor(node)).map(field));
  entry.forms.push(...members.filter(ts.isConstructorDeclaration).map((node) => form(`new ${entry.name}`, node)));
  for (const name of new Set(members.filter(isMethod).map(nameOf))) {
    const nodes = overloads(members.filter((node) => isMethod(node) && nameOf(node) === name));
    const isStatic = has(nodes[0], ts.ModifierFlags.Static) || ts.isObjectLiteralExpression(nodes[0].parent);
    const full = `${entry.name}.${name}`;
    entry.members.push({ name: full, forms: nodes.map((node) => form(isStatic ? full : name, node)) });
  }
}

function addAlias(entry, node) {
  const head = `type ${entry.name}${typeParameters(node)}`;
  if (ts.isUnionTypeNode(node.type) && node.type.types.every(ts.isLiteralTypeNode)) {
    entry.forms.push({ code: "", doc: doc(node) });
    // A comment in the union describes the constants that follow it.
    const parts = node.type.getFullText().split(/\/\/ (.*)/);
    for (const [at, part] of parts.entries()) {
      if (at % 2 === 0 && part.trim()) entry.choices.push({ doc: parts[at - 1] ?? "", texts: part.match(/[^\s|]+/g) });
    }
    return;
  }
  // A type that the compiler computes is better described by its comment.
  const type = typeText(node.type);
  entry.forms.push({ code: `${head} = ${/ extends |"~/.test(type) ? "…" : type}`, doc: doc(node) });
}

function describe(symbol) {
  const { declarations } = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
  const entry = { name: symbol.name, forms: [], bases: [], fields: [], choices: [], members: [] };
  for (const node of overloads(declarations)) {
    if (ts.isFunctionDeclaration(node)) {
      entry.forms.push(form(`function ${entry.name}`, node));
    } else if (ts.isTypeAliasDeclaration(node)) {
      addAlias(entry, node);
    } else if (ts.isVariableDeclaration(node)) {
      entry.forms.push({ code: "", doc: doc(node.parent.parent) });
      addMembers(entry, node.initializer.properties);
    } else {
      const head = `${ts.isClassDeclaration(node) ? "class" : "interface"} ${entry.name}`;
      entry.forms.push({ code: node.typeParameters ? head + typeParameters(node) : "", doc: doc(node) });
      entry.bases.push(...(node.heritageClauses ?? []).flatMap((clause) => clause.types.map(typeText)));
      addMembers(entry, node.members);
    }
  }
  return entry;
}

const exportsOf = (file) => checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)));
console.log(JSON.stringify(Object.fromEntries(entryPoints.map(([name, file]) => [name, exportsOf(file).map(describe)]))));
