// Loads what compile.cjs has made of a TypeScript project. Each module keeps the
// path of its source, so packages and files are found from there.
'use strict';
const { existsSync, readFileSync, statSync } = require('node:fs');
const path = require('node:path');
const { fileURLToPath, pathToFileURL } = require('node:url');
const { internal, wrap } = require('./internals.cjs');

/** @type {any} */
const Module = require('node:module');
const PROJECT_FILE = path.join(__dirname, 'project.json');
/** @type {import('./compile.cjs').Project | undefined} */
const project = existsSync(PROJECT_FILE) ? JSON.parse(readFileSync(PROJECT_FILE, 'utf8')) : undefined;

/** @param {string} source */
const outputOf = source => project?.outputs[source];
/** @param {string | undefined} url Nearly all are those of packages, which are not worth decoding. */
const fileOf = url => url?.startsWith('file:') && !url.includes('/node_modules/') ? fileURLToPath(url) : '';

/**
 * Returns the file that TypeScript means by a specifier, unless that is left to Node.js.
 * @param {string} specifier
 * @param {string} from
 * @returns {string | undefined}
 */
function resolve(specifier, from) {
  const known = project?.imports[from];
  if (known && Object.hasOwn(known, specifier)) return known[specifier];
  if (!/\.[cm]?tsx?$/.test(from) || !/^(\.\.?(\/|$)|\/)/.test(specifier)) return undefined;
  const file = path.resolve(path.dirname(from), specifier);
  const candidates = [file.replace(/\.([cm]?)js$/, '.$1ts'), ...['.ts', '.js', '/index.ts', '/index.js'].map(ending => file + ending)];
  return candidates.find(candidate => existsSync(candidate) && statSync(candidate).isFile());
}

/** @type {(specifier: string, context: {parentURL?: string}, next: Function) => unknown} */
function resolveImport(specifier, context, next) {
  const file = resolve(specifier, fileOf(context.parentURL));
  return file && outputOf(file) ? { url: pathToFileURL(file).href, shortCircuit: true } : next(file ?? specifier, context);
}

/** @type {(url: string, context: object, next: Function) => unknown} */
function loadImport(url, context, next) {
  const output = outputOf(fileOf(url));
  if (!output) return next(url, context);
  const source = readFileSync(output.path, 'utf8');
  return { format: output.isModule ? 'module' : 'commonjs', source, responseURL: url, shortCircuit: true };
}

function installImport() {
  if (Module.registerHooks) return Module.registerHooks({ resolve: resolveImport, load: loadImport });
  // The public hooks of older versions need a worker thread.
  wrap(internal('modules/esm/resolve'), 'defaultResolve', (next, [specifier, context]) => resolveImport(specifier, context, next));
  for (const name of ['defaultLoad', 'defaultLoadSync']) {
    wrap(internal('modules/esm/load'), name, (next, [url, context]) => loadImport(url, context, next));
  }
}

function install() {
  if (!project) return;
  wrap(Module, '_resolveFilename', (next, args) => resolve(args[0], args[1]?.filename ?? '') ?? next(...args));
  wrap(Module._extensions, '.js', (next, [module, file]) => {
    const output = outputOf(file);
    return output ? module._compile(readFileSync(output.path, 'utf8'), file, output.isModule ? undefined : 'commonjs') : next(module, file);
  });
  installImport();
}

module.exports = { install, outputOf };
