// Compiles the TypeScript project of a script with its own tsc, once and outside the simulation.
// It uses only the command line, which is all that the compiler's versions have in common.
// typescript.cjs reads the result.
'use strict';
const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const { createRequire } = require('node:module');
const path = require('node:path');
const vm = require('node:vm');

/**
 * @typedef {object} Project
 * @property {Record<string, {path: string, isModule: boolean}>} outputs The JavaScript of each source file.
 * @property {Record<string, Record<string, string>>} imports For each source file, where its specifiers lead.
 */

const OUTPUT = path.join(__dirname, 'compiled');
const SOURCE_EXTENSIONS = { '.js': ['.ts', '.tsx', '.js', '.jsx'], '.cjs': ['.cts', '.cjs'], '.mjs': ['.mts', '.mjs'] };
const WITHOUT_CONFIG = { target: 'es2022', module: 'esnext', moduleResolution: 'bundler', esModuleInterop: true, resolveJsonModule: true };
const EMIT_ONLY = {
  noCheck: true, noEmit: false, noEmitOnError: false, skipLibCheck: true, types: [],
  rootDir: '/', outDir: OUTPUT, outFile: null, composite: false, incremental: false, tsBuildInfoFile: null,
  declaration: false, declarationMap: false, declarationDir: null, emitDeclarationOnly: false, isolatedDeclarations: false,
  sourceMap: true, inlineSourceMap: false, inlineSources: false, sourceRoot: null, mapRoot: null,
  traceResolution: true, pretty: false,
};

/** @type {(folder: string, name: string) => string | undefined} */
function findAbove(folder, name) {
  const file = path.join(folder, name);
  if (fs.existsSync(file)) return file;
  return folder === path.dirname(folder) ? undefined : findAbove(path.dirname(folder), name);
}

/** @type {(tsc: string, ...args: string[]) => string} */
function run(tsc, ...args) {
  const { error, stdout, stderr } = spawnSync(process.execPath, [tsc, ...args], { encoding: 'utf8', maxBuffer: Infinity });
  if (error) throw error;
  return stdout + stderr;
}

/** @type {(tsc: string, config: string) => {compilerOptions: Record<string, any>, files?: string[]}} */
function readConfig(tsc, config) {
  const text = run(tsc, '--project', config, '--showConfig');
  if (!text.startsWith('{')) throw new Error(text.trim());
  return JSON.parse(text);
}

/** @param {string} file */
function isCommonJS(file) {
  try {
    vm.compileFunction(fs.readFileSync(file, 'utf8'));
    return true;
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}

/** @returns {Project['outputs']} */
function listOutputs() {
  /** @type {Project['outputs']} */
  const outputs = {};
  for (const name of fs.existsSync(OUTPUT) ? fs.readdirSync(OUTPUT, { recursive: true, encoding: 'utf8' }) : []) {
    const { dir, name: stem, ext } = path.parse(`/${name}`);
    const sources = Reflect.get(SOURCE_EXTENSIONS, ext)?.map((/** @type {string} */ source) => path.join(dir, stem + source));
    const source = sources?.find(fs.existsSync);
    const output = path.join(OUTPUT, name);
    if (source && fs.statSync(output).isFile()) outputs[source] = { path: output, isModule: ext === '.mjs' || !isCommonJS(output) };
  }
  return outputs;
}

/**
 * Reads from the compiler's trace where it has found the project's own files, be it through paths, baseUrl or rootDirs.
 * @param {string} trace
 */
function listImports(trace) {
  /** @type {Project['imports']} */
  const imports = {};
  let from = '';
  for (const line of trace.split('\n')) {
    from = /^=+ Resolving module '.*' from '(.*)'\. =+/.exec(line)?.[1] ?? from;
    const [, specifier, found] = /^=+ Module name '(.*?)' was successfully resolved to '(.*?)'/.exec(line) ?? [];
    if (!found || found.includes('/node_modules/')) continue;
    const file = found.replace(/\.d\.([cm]?)ts$/, '.$1js');
    if (fs.existsSync(file)) (imports[from] ??= {})[specifier] = file;
  }
  return imports;
}

/**
 * Emits whatever the compiler can, even in spite of type errors.
 * @type {(tsc: string, config: {files: string[], compilerOptions: object}) => Project}
 */
function emit(tsc, config) {
  const file = path.join(__dirname, 'tsconfig.json');
  fs.writeFileSync(file, JSON.stringify({ ...config, include: [], compilerOptions: { ...config.compilerOptions, ...EMIT_ONLY } }));
  const trace = run(tsc, '--project', file);
  const project = { outputs: listOutputs(), imports: listImports(trace) };
  const errors = trace.split('\n').filter(line => /\berror TS\d+/.test(line));
  if (!project.outputs[config.files[0]]) throw new Error(errors.join('\n') || trace.slice(-1000));
  // The compiler does not emit the packages of a workspace unless they are named.
  const missing = Object.values(project.imports).flatMap(Object.values)
    .filter(source => /\.[cm]?tsx?$/.test(source) && !project.outputs[source] && !config.files.includes(source));
  return missing.length > 0 ? emit(tsc, { ...config, files: [...config.files, ...missing] }) : project;
}

/** @type {(tsc: string, script: string) => Project} */
function compile(tsc, script) {
  const configFile = findAbove(path.dirname(script), 'tsconfig.json');
  const { compilerOptions, files = [] } = configFile ? readConfig(tsc, configFile) : { compilerOptions: WITHOUT_CONFIG };
  // For these targets an await becomes a call of a helper, which hides the line that has awaited a lazy query.
  const overrides = /^es(6|2015|2016)$/i.test(compilerOptions.target ?? '') ? { target: 'es2017' } : {};
  const config = {
    extends: configFile,
    compilerOptions: configFile ? overrides : WITHOUT_CONFIG,
    files: [script, ...files.map(file => path.resolve(path.dirname(configFile ?? ''), file))],
  };
  const manifest = findAbove(path.dirname(script), 'package.json');
  const isModule = script.endsWith('.mts') || manifest && JSON.parse(fs.readFileSync(manifest, 'utf8')).type === 'module';
  if (!isModule && /^(es|preserve)/i.test(compilerOptions.module ?? '')) {
    // Such output is meant for a bundler. Like tsx, run it as CommonJS, unless it needs import.meta or top-level await.
    const project = emit(tsc, { ...config, compilerOptions: { ...config.compilerOptions, module: 'commonjs' } });
    if (Object.values(project.outputs).every(output => !output.isModule || output.path.endsWith('.mjs'))) return project;
  }
  return emit(tsc, config);
}

/** @type {(script: string) => Project} */
function projectOf(script) {
  const folders = createRequire(script).resolve.paths('typescript') ?? [];
  const tsc = folders.map(folder => path.join(folder, 'typescript/bin/tsc')).find(fs.existsSync);
  if (tsc) return compile(tsc, script);
  if (Reflect.get(process.features, 'typescript')) return { outputs: {}, imports: {} };
  throw new Error(`Node.js ${process.versions.node} does not run TypeScript, and the project has no compiler: npm install -D typescript`);
}

try {
  fs.writeFileSync(path.join(__dirname, 'project.json'), JSON.stringify(projectOf(fs.realpathSync(process.argv[2]))));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
