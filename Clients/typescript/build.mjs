// Compiles src into dist as ES modules, and into dist/cjs as CommonJS. It needs only the package `typescript`.
//
//   node build.mjs [--no-check]    --no-check skips the check of types, and so does without Node's

import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";

// Unlike `import`, this also looks in NODE_PATH.
const ts = createRequire(import.meta.url)("typescript");
const folder = dirname(fileURLToPath(import.meta.url));
const dist = join(folder, "dist");

function write(path, text) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

function asCommonJS(text, target) {
  const compilerOptions = { target, module: ts.ModuleKind.CommonJS, esModuleInterop: true };
  return ts.transpileModule(text, { compilerOptions }).outputText;
}

/** `#private` ties a type to one file, so that no other copy's task or job would fit. A marker keeps only look-alikes out. */
function withMarkers(declarations) {
  return declarations.replace(/^(export declare class (\w+).*\s+)#private;/gm, '$1readonly "~class": "$2";');
}

const { config } = ts.readConfigFile(join(folder, "tsconfig.json"), ts.sys.readFile);
const { fileNames, options } = ts.parseJsonConfigFileContent(config, ts.sys, folder);
const program = ts.createProgram(fileNames, options);
const problems = process.argv.includes("--no-check") ? [] : [...ts.getPreEmitDiagnostics(program)];
rmSync(dist, { recursive: true, force: true });
const { diagnostics } = program.emit(undefined, (path, text) => {
  const isDeclaration = path.endsWith(".d.ts");
  const output = isDeclaration ? withMarkers(text) : text;
  write(path, output);
  write(join(dist, "cjs", relative(dist, path)), isDeclaration ? output : asCommonJS(text, options.target));
});
write(join(dist, "cjs/package.json"), '{ "type": "commonjs", "sideEffects": false }\n');
problems.push(...diagnostics);
if (problems.length > 0) {
  console.error(ts.formatDiagnostics(problems, ts.createCompilerHost(options)));
  process.exitCode = 1;
}
