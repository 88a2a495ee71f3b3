// An addon needs the native runtime, unless it is optional: a package that tries
// it while loading gets an error, as if it had not been built, and may carry on.
'use strict';
const path = require('node:path');
const { needsNative } = require('./guards.cjs');
const { wrap } = require('./internals.cjs');
const { isUserScript } = require('./sourcemaps.cjs');

/** @type {string[]} The addons that have failed to load during the current callback of the event loop. */
let withheld = [];

/** @param {string} file */
const needs = file => needsNative(`the native addon ${path.basename(file)}`);

/** Reports whether the running code is that of a package which is being imported, and not called. */
function isImporting() {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Error.prepareStackTrace = (_error, sites) => sites;
  Error.stackTraceLimit = Infinity;
  const sites = /** @type {NodeJS.CallSite[]} */ (/** @type {unknown} */ (new Error().stack));
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  const scripts = sites.map(site => site.getFileName() ?? '').filter(script => script && !script.startsWith(__dirname));
  const user = scripts.findIndex(isUserScript);
  const called = user < 0 ? scripts : scripts.slice(0, user);
  const outermostPackage = called.findLastIndex(script => !script.startsWith('node:'));
  return outermostPackage >= 0 && called.slice(outermostPackage).some(script => script.startsWith('node:internal/modules/'));
}

/** Takes an error that has got out of the packages as a sign that an addon was needed after all. */
function checkFailure() {
  if (withheld.length > 0) needs(withheld[withheld.length - 1]);
}

function install() {
  wrap(process, 'dlopen', (_original, [, file]) => {
    if (!isImporting()) needs(file);
    withheld.push(file);
    throw Object.assign(new Error(`${file}: addons are not loaded in the simulation`), { code: 'ERR_DLOPEN_FAILED' });
  });
}

/**
 * Runs the user's own require of a module.
 * @param {() => unknown} load
 */
function requireFromUser(load) {
  const before = withheld.length;
  let failed = true;
  try {
    const exports = load();
    failed = false;
    return exports;
  } finally {
    if (failed && withheld.length > before) checkFailure();
  }
}

function reset() {
  withheld = [];
}

module.exports = { install, reset, checkFailure, requireFromUser };
