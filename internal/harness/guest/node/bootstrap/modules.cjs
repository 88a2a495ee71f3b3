// Each process evaluates its modules anew. They are found, read and compiled once.
'use strict';
const { existsSync, readFileSync } = require('node:fs');
const path = require('node:path');
const { pathToFileURL } = require('node:url');
const vm = require('node:vm');
const { requireFromUser } = require('./addons.cjs');
const { internal, wrap } = require('./internals.cjs');
const { observe } = require('./queues.cjs');
const { isUserScript } = require('./sourcemaps.cjs');

/** @type {any} */
const Module = require('node:module');
const { makeRequireFunction } = internal('modules/helpers');
/** @type {Record<'require' | 'import' | 'envFiles' | 'optionalEnvFiles', string[] | null>} The options of the command line. */
const preloads = JSON.parse(readFileSync(path.join(__dirname, 'preloads.json'), 'utf8'));
const PARAMETERS = ['exports', 'require', 'module', '__filename', '__dirname'];

/** @type {Map<string, Function>} */
const compiled = new Map();
/** @type {Map<string, string>} */
const resolved = new Map();
/** @type {Map<string, string[]>} */
const searchPaths = new Map();
/** @type {unknown} The module whose file Node's loader is reading. */
let loading;

/** @type {(request: string, parent?: {path: string}) => string} */
const resolutionKey = (request, parent) => `${parent?.path}\0${request}`;

const COMPUTED_METHOD = /^[ \t]*(\w+\.prototype)\[(?=\w+\] = )/gm;

/**
 * Redis clients add a thousand methods to a class in a loop, and V8 copies the whole prototype for each. That is most of their start.
 * Deleting a property first makes it a hash table. The line numbers stay.
 * @param {string} source
 */
const withHashedPrototypes = source => source.replace(COMPUTED_METHOD, '$&$1[-1] = 0, delete $1[-1], ');

/**
 * Compiles plain CommonJS. All else, and what uses import(), is left to Node's loader.
 * @param {string} source
 * @param {string} filename
 * @param {string} [format]
 */
function compile(source, filename, format) {
  const isCommonJS = format ? format === 'commonjs' : /\.c?js$/.test(filename);
  if (!isCommonJS || /\bimport\s*\(/.test(source)) return;
  try {
    compiled.set(filename, vm.compileFunction(isUserScript(filename) ? source : withHashedPrototypes(source), PARAMETERS, { filename }));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
}

function install() {
  wrap(Module, '_nodeModulePaths', (list, [folder]) => {
    if (!searchPaths.has(folder)) searchPaths.set(folder, list(folder));
    return searchPaths.get(folder)?.slice();
  });
  wrap(Module, '_resolveFilename', (resolve, args) => {
    const [request, parent, , options] = args;
    if (options?.paths) return resolve(...args);
    const key = resolutionKey(request, parent);
    if (!resolved.has(key)) resolved.set(key, resolve(...args));
    return resolved.get(key);
  });
  wrap(Module.prototype, '_compile', (original, args, module) => {
    const [source, file, format] = args;
    if (module !== loading) return original(...args);
    compile(source, file, format);
    return compiled.has(file) ? undefined : original(...args);
  });
  wrap(Module._extensions, '.js', (load, [module, file]) => {
    loading = module;
    if (!compiled.has(file)) load(module, file);
    // The first process evaluates it here too, so that all have the same stack traces.
    compiled.get(file)?.call(module.exports, module.exports, makeRequireFunction(module), module, file, module.path);
    observe(module, file);
  });
  wrap(Module, '_load', (load, [request, parent, ...rest]) => {
    const file = resolved.get(resolutionKey(request, parent));
    const cached = file && Module._cache[file];
    if (cached?.loaded) return cached.exports;
    // Node's shortcut for known requests would take a module that an import has only parsed for a cycle.
    const evaluate = () => cached ? load(file, undefined, ...rest) : load(request, parent, ...rest);
    return isUserScript(parent?.filename ?? '') ? requireFromUser(evaluate) : evaluate();
  });
}

function reset() {
  for (const file of Object.keys(Module._cache)) delete Module._cache[file];
  internal('modules/esm/loader').getOrInitializeCascadedLoader().loadCache.clear();
  Module.syncBuiltinESMExports();
}

/** @param {string} file */
function runMain(file) {
  const envFiles = [...preloads.envFiles ?? [], ...preloads.optionalEnvFiles?.filter(existsSync) ?? []];
  // A variable keeps its first value, and the last file has priority.
  for (const envFile of envFiles.reverse()) process.loadEnvFile(envFile);
  Module._preloadModules(preloads.require);
  if (preloads.import) importInTurn([...preloads.import, pathToFileURL(Module._findPath(file, null, true) || file).href]);
  else Module.runMain(file);
}

/** @param {string[]} specifiers */
async function importInTurn(specifiers) {
  const loader = internal('modules/esm/loader').getOrInitializeCascadedLoader();
  for (const specifier of specifiers) await loader.import(specifier, pathToFileURL(`${process.cwd()}/`).href, {});
}

module.exports = { install, reset, runMain };
