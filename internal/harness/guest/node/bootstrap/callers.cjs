// Finds the user's code behind a write. Every promise, timer and tick remembers
// the stack that created it, so the trail leads back through a library's own
// awaits and retries.
'use strict';
const { createHook, executionAsyncResource } = require('node:async_hooks');
const { fileURLToPath } = require('node:url');
const { state } = require('./channel.cjs');
const lineage = require('./lineage.cjs');
const { isInstalled, isUserScript, userSite } = require('./sourcemaps.cjs');

/** @typedef {import('./sourcemaps.cjs').Site} Site */
/** @typedef {Site & {enclosingFunction: string}} Frame */
/** @typedef {{frames: Frame[], library: string}} Trace The user's frames, and those of the packages that they have called. */

const MAX_FRAMES = 40;
/** A longer chain of origins is resolved, which frees it. */
const MAX_CHAIN = 200;
const ORIGIN = Symbol('origin');
const { captureStackTrace } = Error;

/** @type {Call | undefined} */
let imposed;

/** @type {(error: Error, sites: NodeJS.CallSite[]) => Trace} */
function decode(_error, sites) {
  const frames = [];
  let library = '';
  for (const site of sites) {
    const script = site.getFileName() ?? '';
    if (frames.length === 0 && isInstalled(script)) {
      library += `${script.startsWith('file:') ? fileURLToPath(script) : script}:${site.getLineNumber()}\n`;
    }
    const found = isUserScript(script) && userSite(script, site.getLineNumber() ?? 0, site.getColumnNumber() ?? 0);
    if (!found) continue;
    frames.push({ ...found, enclosingFunction: `${script}:${site.getEnclosingLineNumber()}:${site.getEnclosingColumnNumber()}` });
  }
  return { frames, library };
}

/** A point in the execution. Few are ever needed, so its stack is decoded lazily. */
class Origin {
  /** @type {{stack?: Trace}} */
  #trace = {};
  /** @type {Origin | undefined} */
  #parent = /** @type {any} */ (executionAsyncResource())[ORIGIN];
  /** @type {Frame[] | undefined} */
  #frames;
  #library = '';
  #chain = 0;
  /** The time of the input that the user's code was reacting to, if any. */
  #inputTime = state.handlingInput ? state.now : undefined;

  constructor() {
    const limit = Error.stackTraceLimit;
    Error.stackTraceLimit = MAX_FRAMES;
    captureStackTrace(this.#trace, Origin);
    Error.stackTraceLimit = limit;
    if (this.#parent) this.#chain = this.#parent.#chain + 1;
    if (this.#chain > MAX_CHAIN) this.#resolve();
  }

  /** @returns {{stack: Site[], library: string, reaction: boolean}} */
  describe() {
    const stack = this.#resolve().map(({ file, line }) => ({ file, line }));
    return { stack, library: this.#library, reaction: this.#inputTime === state.now };
  }

  /** @returns {Frame[]} */
  #resolve() {
    if (this.#frames) return this.#frames;
    const prepare = Error.prepareStackTrace;
    Error.prepareStackTrace = decode;
    const own = this.#trace.stack?.frames ?? [];
    this.#library = this.#trace.stack?.library ?? '';
    Error.prepareStackTrace = prepare;

    const inherited = this.#parent ? this.#parent.#resolve() : [];
    if (own.length === 0) {
      this.#frames = inherited;
      this.#inputTime = this.#parent && this.#parent.#inputTime;
    } else if (own.at(-1)?.enclosingFunction === inherited[0]?.enclosingFunction) {
      // A function that resumes after an await keeps the callers that it began with.
      this.#frames = [...own, ...inherited.slice(1)].slice(0, MAX_FRAMES);
    } else {
      this.#frames = own;
    }
    this.#parent = undefined;
    this.#trace = {};
    this.#chain = 0;
    return this.#frames;
  }
}

/** A request or a line of output, at the point where the program issues it. */
class Call {
  origin = new Origin();
  step = lineage.step();

  /** Returns the fields that say who has sent a request to the simulator. */
  caller() {
    return { ...this.origin.describe(), step: this.step, newSteps: lineage.report() };
  }
}

/** @returns {Call} */
function here() {
  return imposed ?? new Call();
}

const isImposed = () => imposed !== undefined;

/**
 * Attributes all that an action does to an earlier call.
 * @template T
 * @param {Call} call
 * @param {() => T} action
 */
function within(call, action) {
  const outer = imposed;
  imposed = call;
  try {
    return action();
  } finally {
    imposed = outer;
  }
}

function install() {
  createHook({
    init(_id, type, _trigger, /** @type {any} */ resource) {
      // A connection outlives the call that opened it.
      if (type !== 'TCPWRAP') resource[ORIGIN] = imposed?.origin ?? new Origin();
    },
  }).enable();
}

module.exports = { Call, install, here, isImposed, within };
