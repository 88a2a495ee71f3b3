// Finds the line that the user has written behind a position in the code that runs.
'use strict';
const { existsSync, readFileSync } = require('node:fs');
const { SourceMap } = require('node:module');
const path = require('node:path');
const { fileURLToPath } = require('node:url');
const { outputOf } = require('./typescript.cjs');

/** @typedef {{file: string, line: number}} Site */
/** @typedef {(line: number, column: number) => Site | undefined} Locator It returns nothing for code that is not the user's. */

/** @type {Map<string, Locator>} */
const locators = new Map();

/** @param {string} file */
const isInstalled = file => file.includes('/node_modules/');

/**
 * Returns the source map of a file with the folder that its paths start from, or nothing if it has no usable one.
 * @param {string} file
 */
function readMap(file) {
  try {
    const url = [...readFileSync(file, 'utf8').matchAll(/^\/\/[#@] sourceMappingURL=(\S+)/gm)].at(-1)?.[1];
    if (!url) return undefined;
    const inline = /^data:.*?;base64,(.*)/.exec(url)?.[1];
    const location = inline ? file : path.resolve(path.dirname(file), decodeURIComponent(url));
    const payload = JSON.parse(inline ? Buffer.from(inline, 'base64').toString() : readFileSync(location, 'utf8'));
    return { map: new SourceMap(payload), folder: path.resolve(path.dirname(location), payload.sourceRoot || '.') };
  } catch {
    return undefined; // Like Node.js, fall back on the lines of the file itself.
  }
}

/**
 * Returns the path of a source, or '' if it is missing. A bundler names it by a URL that is relative to the project.
 * @type {(source: string, folder: string) => string}
 */
function findSource(source, folder) {
  const inProject = /^\w+:\/\/[^/]*\/(.*)/.exec(source)?.[1];
  const file = source.startsWith('file:') ? fileURLToPath(source) : path.resolve(folder, inProject ?? source);
  if (isInstalled(file) || existsSync(file)) return file;
  return inProject && folder !== path.dirname(folder) ? findSource(source, path.dirname(folder)) : '';
}

/** @param {string} script */
const isUserScript = script => /^(file:)?\//.test(script) && !isInstalled(script) && !script.startsWith(__dirname);

/** @type {(script: string) => Locator} */
function newLocator(script) {
  if (!isUserScript(script)) return () => undefined;
  const file = script.startsWith('file:') ? fileURLToPath(script) : script;
  const found = readMap(outputOf(file)?.path ?? file);
  if (!found) return line => ({ file, line });
  /** @type {Map<string, string>} */
  const sources = new Map();
  return (line, column) => {
    const entry = found.map.findEntry(line - 1, column - 1);
    if (!('originalSource' in entry) || !entry.originalSource) return undefined; // This is a helper of the compiler.
    if (!sources.has(entry.originalSource)) sources.set(entry.originalSource, findSource(entry.originalSource, found.folder));
    const source = sources.get(entry.originalSource);
    if (!source) return { file, line };
    return isInstalled(source) ? undefined : { file: source, line: entry.originalLine + 1 };
  };
}

/**
 * @param {string} script The name of a script in a stack trace.
 * @param {number} line
 * @param {number} column
 */
function userSite(script, line, column) {
  if (!locators.has(script)) locators.set(script, newLocator(script));
  return locators.get(script)?.(line, column);
}

module.exports = { isInstalled, isUserScript, userSite };
