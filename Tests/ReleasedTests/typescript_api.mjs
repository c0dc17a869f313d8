// Says where the declarations of a TypeScript package break programs that were written for a release.
//
//   node typescript_api.mjs COMPILER <{"released": PACKAGE, "later": [PACKAGE, ...]}
//
// COMPILER is the folder of the package `typescript`. A PACKAGE maps paths to the texts of package.json and the .d.ts files.
// The output has a list of breaks for each later package.
//
// The compiler's assignability would let a method's parameter narrow and an optional member vanish, so this walks the
// declarations. What programs give to the library may widen, and what they get may narrow, gain members and gain string
// constants. A type that is neither a union, an object nor a function must keep its form.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { posix } from "node:path";

const ts = createRequire(import.meta.url)(process.argv[2]);

function open(files) {
  const text = (path) => files[posix.relative("/", path)];
  const host = {
    fileExists: (path) => text(path) !== undefined,
    readFile: text,
    getSourceFile: (path, version) => text(path) && ts.createSourceFile(path, text(path), version, true),
    getCanonicalFileName: (path) => path,
    getCurrentDirectory: () => "/",
    getDefaultLibFileName: () => "",
    useCaseSensitiveFileNames: () => true,
  };
  const entries = Object.entries(JSON.parse(files["package.json"]).exports).filter(([, entry]) => entry.types);
  const options = { noLib: true, types: [], module: ts.ModuleKind.Node16, target: ts.ScriptTarget.ES2022 };
  const program = ts.createProgram(entries.map(([, entry]) => posix.join("/", entry.types)), options, host);
  const checker = program.getTypeChecker();
  const target = (symbol) => (symbol && symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol);
  const isValue = (symbol) =>
    symbol.flags & ts.SymbolFlags.Alias
      ? !ts.isTypeOnlyImportOrExportDeclaration(symbol.declarations[0]) && isValue(checker.getImmediateAliasedSymbol(symbol))
      : Boolean(symbol.flags & ts.SymbolFlags.Value);
  const exported = new Map();
  for (const [entry, { types }] of entries) {
    const module = checker.getSymbolAtLocation(program.getSourceFile(posix.join("/", types)));
    for (const symbol of checker.getExportsOfModule(module)) {
      const declarations = target(symbol).declarations;
      if (declarations) exported.set(posix.join(entry, symbol.name), { declarations, isValue: isValue(symbol) });
    }
  }
  /** What a reference names. Nothing for the language's own types, since their files are left out. */
  const declared = (node) => {
    const name = node.typeName ?? node.qualifier ?? (ts.isExpressionWithTypeArguments(node) ? node.expression : undefined);
    return name && target(checker.getSymbolAtLocation(name))?.declarations?.[0];
  };
  return { exported, declared };
}

const has = (node, flag) => Boolean(ts.getCombinedModifierFlags(node) & flag);
const isOptional = (node) => Boolean(node.questionToken ?? node.dotDotDotToken);
const isText = (node) => ts.isLiteralTypeNode(node) && ts.isStringLiteral(node.literal);
const isObject = (node) => ts.isInterfaceDeclaration(node) || ts.isClassDeclaration(node) || ts.isTypeLiteralNode(node);
const isProperty = (node) => ts.isPropertySignature(node) || ts.isPropertyDeclaration(node) || ts.isGetAccessor(node);
const isWritable = (node) => !ts.isGetAccessor(node) && !has(node, ts.ModifierFlags.Readonly);
const isSignature = (node) => ts.isFunctionLike(node) && !ts.isAccessor(node);
/** Whether the values of its parts travel in the same way as its own. */
const passesOn = (node) =>
  [ts.isTypeReferenceNode, ts.isArrayTypeNode, ts.isIntersectionTypeNode, ts.isIndexedAccessTypeNode].some((is) => is(node)) ||
  node.operator === ts.SyntaxKind.ReadonlyKeyword;
const place = (node) => `${node.getSourceFile().fileName}:${node.pos}:${node.end}`;
const shown = (node) => node.getText().replace(/\s+/g, " ");
const bases = (node) => (node.heritageClauses ?? []).flatMap((clause) => clause.types);

function children(node) {
  const found = [];
  ts.forEachChild(node, (child) => void found.push(child));
  return found;
}

/** The declarations of each public member, also of the inherited ones. */
function members(side, node) {
  const own = new Map();
  for (const member of node.members) {
    if (has(member, ts.ModifierFlags.NonPublicAccessibilityModifier) || member.name?.getText() === "#private") continue;
    const unnamed = ts.isConstructorDeclaration(member) ? "constructor" : ts.SyntaxKind[member.kind];
    const name = (has(member, ts.ModifierFlags.Static) ? "static " : "") + (member.name?.getText() ?? unnamed);
    own.set(name, [...(own.get(name) ?? []), member]);
  }
  return new Map([...bases(node).flatMap((base) => inherited(side, base)), ...own]);
}

function inherited(side, base) {
  const [whole, omitted] = base.expression?.getText() === "Omit" ? base.typeArguments : [base];
  const declared = side.declared(whole);
  const isKept = ([name]) => !(omitted?.types ?? [omitted]).some((each) => each?.literal?.text === name);
  return declared && isObject(declared) ? [...members(side, declared)].filter(isKept) : [];
}

/** Its methods return the breaks between a released node and a later one. `isGiven`: programs give such values to the library. */
class Comparison {
  /** For each released declaration that an exported value leads to, the values of `isGiven` that it was met with. */
  ways = new Map();
  /** Pairs of declarations with the same name. Their breaks are reported once, and not at each use. */
  #noted = new Map();
  /** The pairs that are being compared, since types may be recursive. */
  #open = new Set();
  /** The later type parameter that stands for a released one. */
  #bound = new Map();

  constructor(released, later) {
    this.released = released;
    this.later = later;
  }

  /** `ways` are those of the release. A type that it lacks may travel either way. */
  all(ways) {
    const found = [];
    for (const [name, old] of this.released.exported) {
      const now = this.later.exported.get(name);
      const [first] = old.declarations;
      if (!now) found.push(`${name} is gone`);
      else if (old.isValue && !now.isValue) found.push(`${name} is only a type`);
      else if (ts.isFunctionDeclaration(first)) found.push(...this.member(name, old.declarations, now.declarations, false));
      else if (old.isValue) this.note(first, now.declarations[0], false);
      else if (ways) for (const isGiven of ways.get(first) ?? [true, false]) this.note(first, now.declarations[0], isGiven);
    }
    // The loop also meets the pairs that it adds.
    for (const [old, now, isGiven] of this.#noted.values()) found.push(...this.declaration(old.name.text, old, now, isGiven));
    return [...new Set(found)];
  }

  meet(old, isGiven) {
    this.ways.set(old, new Set([...(this.ways.get(old) ?? []), isGiven]));
  }

  note(old, now, isGiven) {
    this.meet(old, isGiven);
    this.#noted.set(`${place(old)} ${place(now)} ${isGiven}`, [old, now, isGiven]);
  }

  declaration(name, old, now, isGiven) {
    const found = this.typeParameters(name, old, now);
    if (isObject(old) && isObject(now)) return [...found, ...this.object(name, old, now, isGiven)];
    if (old.kind !== now.kind) return [`${name} is another kind of declaration`];
    return [...found, ...this.type(name, old.type ?? old, now.type ?? now, isGiven)];
  }

  typeParameters(name, old, now) {
    const [before, after] = [old.typeParameters ?? [], now.typeParameters ?? []];
    before.forEach((each, index) => this.#bound.set(each, after[index]));
    const keeps = (each, { constraint, default: usual }) =>
      (!constraint || (each.constraint && !this.type(name, each.constraint, constraint, true).length)) &&
      (!each.default || (usual && this.isSame(each.default, usual)));
    const areKept = before.every((each, index) => after[index] && keeps(each, after[index]));
    return areKept && after.slice(before.length).every((each) => each.default) ? [] : [`${name} has other type parameters`];
  }

  object(name, old, now, mayBeGiven) {
    // Programs use the library's classes, and don't implement them.
    const isGiven = mayBeGiven && !ts.isClassDeclaration(old);
    const [before, after] = [members(this.released, old), members(this.later, now)];
    const found = [];
    if (ts.isInterfaceDeclaration(old) && ts.isClassDeclaration(now) && isGiven) found.push(`${name} is a class`);
    for (const base of bases(old).filter((each) => ts.isClassDeclaration(old) || !this.released.declared(each))) {
      if (!bases(now).some((each) => shown(each) === shown(base))) found.push(`${name} does not extend ${shown(base)}`);
    }
    for (const [key, declarations] of before) {
      const path = `${name}.${key}`;
      found.push(...(after.has(key) ? this.member(path, declarations, after.get(key), isGiven) : [`${path} is gone`]));
    }
    for (const [key, [first]] of after) {
      const isNeeded = key === "constructor" ? !first.parameters.every(isOptional) : isGiven && !isOptional(first);
      if (isNeeded && !before.has(key)) found.push(`${name} requires ${key}`);
    }
    return found;
  }

  member(name, before, after, isGiven) {
    const [old, now] = [before[0], after[0]];
    if (isOptional(old) !== isOptional(now) && isOptional(old) === isGiven) {
      return [`${name} is ${isGiven ? "required" : "optional"}`];
    }
    if (isProperty(old) && isProperty(now)) {
      if (before.some(isWritable) && !after.some(isWritable)) return [`${name} is read-only`];
      return this.type(name, old.type ?? old.initializer, now.type ?? now.initializer, isGiven);
    }
    if (!isSignature(old) || !isSignature(now)) return [`${name} is another kind of member`];
    // Each overload needs a successor.
    return before.flatMap((overload, index) => {
      const tried = after.map((each) => this.signature(name, overload, each, isGiven));
      return tried.some((breaks) => !breaks.length) ? [] : (tried[index] ?? [`${name} has lost an overload`]);
    });
  }

  signature(name, old, now, isGiven) {
    const found = this.typeParameters(name, old, now);
    old.parameters.forEach((before, index) => {
      const [after, path] = [now.parameters[index], `${name}(${shown(before.name)})`];
      if (!after || !before.dotDotDotToken !== !after.dotDotDotToken) found.push(`${path} is gone`);
      else if (isOptional(before) !== isOptional(after) && isOptional(before) !== isGiven) {
        found.push(`${path} is ${isGiven ? "optional" : "required"}`);
      } else found.push(...this.type(path, before.type, after.type, !isGiven));
    });
    // A program's function may ignore further arguments.
    const needed = isGiven ? [] : now.parameters.slice(old.parameters.length).filter((each) => !isOptional(each));
    found.push(...needed.map((each) => `${name} requires ${shown(each.name)}`));
    return old.type ? [...found, ...this.type(`${name}()`, old.type, now.type, isGiven)] : found;
  }

  /** The members of a union, also those behind aliases. */
  alternatives(side, node, isGiven) {
    if (ts.isParenthesizedTypeNode(node)) return this.alternatives(side, node.type, isGiven);
    if (ts.isUnionTypeNode(node)) return node.types.flatMap((each) => this.alternatives(side, each, isGiven));
    const alias = side.declared(node);
    if (!alias || !ts.isTypeAliasDeclaration(alias) || alias.typeParameters) return [node];
    this.meet(alias, isGiven);
    return this.alternatives(side, alias.type, isGiven);
  }

  type(name, old, now, isGiven) {
    const pair = `${place(old)} ${place(now)} ${isGiven}`;
    if (this.#open.has(pair)) return [];
    this.#open.add(pair);
    const found = this.union(name, old, now, isGiven);
    this.#open.delete(pair);
    return found;
  }

  union(name, old, now, isGiven) {
    const [before, after] = [this.alternatives(this.released, old, isGiven), this.alternatives(this.later, now, isGiven)];
    if (before.length === 1 && after.length === 1) return this.single(name, before[0], after[0], isGiven);
    const fits = before.map((first) => after.map((second) => !this.single(name, first, second, isGiven).length));
    // Programs compare what they get with the constants, so those stay too.
    const lost = before.filter((each, row) => (isGiven || isText(each)) && !fits[row].includes(true));
    const isExpected = (each, column) => fits.some((row) => row[column]) || (isText(each) && before.some(isText));
    const gained = isGiven ? [] : after.filter((each, column) => !isExpected(each, column));
    return [...lost.map((each) => `${name} can't be ${shown(each)}`), ...gained.map((each) => `${name} may be ${shown(each)}`)];
  }

  isSame(old, now) {
    return [true, false].every((isGiven) => !this.type("", old, now, isGiven).length);
  }

  single(name, old, now, isGiven) {
    const changed = [`${name} is ${shown(now)} instead of ${shown(old)}`];
    const [first, second] = [this.released.declared(old), this.later.declared(now)];
    if (first && ts.isTypeParameterDeclaration(first)) {
      return (this.#bound.has(first) ? second && this.#bound.get(first) === second : shown(old) === shown(now)) ? [] : changed;
    }
    if (first || second) {
      const [before, after] = [old.typeArguments ?? [], now.typeArguments ?? []];
      const isSameName = first?.name.text === second?.name.text;
      // The declarations are compared too, so a new type parameter can only serve new members.
      const fits = isSameName ? before.length <= after.length : before.length === after.length;
      if (!fits || !before.every((each, index) => this.isSame(each, after[index]))) return changed;
      if (isSameName) {
        this.note(first, second, isGiven);
        return [];
      }
      const [one, other] = [first ?? old, second ?? now];
      const areAlike = isObject(one) && isObject(other) ? !ts.isClassDeclaration(one) : one.kind === other.kind;
      return areAlike ? this.declaration(name, one, other, isGiven) : changed;
    }
    if (old.kind !== now.kind || old.operator !== now.operator) return changed;
    if (isObject(old)) return this.object(name, old, now, isGiven);
    if (isSignature(old)) return this.signature(name, old, now, isGiven);
    const isParameter = ts.isTypeParameterDeclaration(old);
    if (isParameter) this.#bound.set(old, now);
    const [before, after] = [old, now].map((node) => children(node).slice(isParameter ? 1 : 0));
    if (before.length !== after.length) return changed;
    if (!before.length) return isParameter || shown(old) === shown(now) ? [] : changed;
    if (!passesOn(old)) {
      return before.every((each, index) => this.isSame(each, after[index])) ? [] : changed;
    }
    return before.flatMap((each, index) => this.type(name, each, after[index], isGiven));
  }
}

const input = JSON.parse(readFileSync(0, "utf8"));
const released = open(input.released);
const itself = new Comparison(released, released);
if (itself.all().length || !released.exported.size) throw new Error("the release's declarations can't be compared");
console.log(JSON.stringify(input.later.map((files) => new Comparison(released, open(files)).all(itself.ways))));
