// Tells the tasks of a process apart. Each call to the outside is a numbered step,
// and every point in the execution knows the latest steps that have led to it.
//
// A callback follows the point at which it was scheduled. The code after an await
// also follows whatever settled the promise. An await or a then() ends a task's
// turn, so the code that runs next, such as the second job in [job(), job()],
// starts from where the current callback began.
'use strict';
const { createHook, executionAsyncResource } = require('node:async_hooks');
const { promiseHooks } = require('node:v8');
const { wrap } = require('./internals.cjs');

/** @typedef {readonly number[]} Steps */

const PLACE = Symbol('place');
/** @type {Steps} */
const NONE = [];

/** Counts the processes. Node.js keeps some promises from one to the next. */
let generation = 0;
let lastStep = 0;
/** @type {number[]} The strand of each step. That is a series in which each step follows the one before, named after its first. */
let strands = [];
/** @type {number[]} The last step of each strand. */
let tips = [];
/** @type {Steps[]} What each step follows, for those that the simulator has not heard of. */
let unreported = [];
/** The steps whose answer is being handled. */
let answered = NONE;

/** The position of a promise, timer or other resource. It holds only numbers once its callback has begun. */
class Place {
  generation = generation;
  /** @type {Steps | undefined} Where its callback has got to, if beyond its start. */
  reached;
  /** @type {Place[] | undefined} The promises that it waits for. */
  awaited;

  /** @param {Steps} start Where its callback begins. For a settled promise, what has led to its result. */
  constructor(start) {
    this.start = start;
  }

  joinAwaited() {
    for (const { start } of this.awaited ?? []) this.start = union(this.start, start);
    this.awaited = undefined;
  }
}

/**
 * Keeps only the last step on each strand, or a loop would collect all of its steps.
 * @type {(a: Steps, b: Steps) => Steps}
 */
function union(a, b) {
  if (a === b || b.length === 0) return a;
  if (a.length === 0) return b;
  const latest = new Map(a.map(number => [strands[number], number]));
  for (const number of b) latest.set(strands[number], Math.max(number, latest.get(strands[number]) ?? 0));
  return [...latest.values()];
}

/** @type {(resource: any) => Place} */
function placeOf(resource) {
  if (resource[PLACE]?.generation !== generation) resource[PLACE] = new Place(NONE);
  return resource[PLACE];
}

const running = () => placeOf(executionAsyncResource());

function current() {
  const { reached, start } = running();
  return union(reached ?? start, answered);
}

/** Returns the number of a new step, which the running code has taken. */
function step() {
  const after = current();
  unreported.push(after);
  running().reached = [++lastStep];
  const tip = Math.max(0, ...after.filter(number => tips[strands[number]] === number));
  strands[lastStep] = tip > 0 ? strands[tip] : lastStep;
  tips[strands[lastStep]] = lastStep;
  return lastStep;
}

/**
 * Lets all that an action does with input follow the steps that asked for it.
 * @param {Steps} steps
 * @param {() => void} action
 */
function answering(steps, action) {
  answered = steps;
  try {
    action();
  } finally {
    answered = NONE;
  }
}

/** Returns what each step since the last report follows. */
function report() {
  const steps = unreported;
  unreported = [];
  return steps;
}

function install() {
  createHook({
    init(_id, type, _trigger, /** @type {any} */ resource) {
      // A connection outlives the call that opened it.
      if (type !== 'TCPWRAP' && type !== 'PROMISE') resource[PLACE] = new Place(current());
    },
    before() {
      const place = running();
      place.reached = undefined;
      place.joinAwaited();
    },
  }).enable();
  promiseHooks.createHook({
    init(promise, parent) {
      const place = placeOf(promise);
      place.start = current();
      if (!parent) return;
      place.awaited = [placeOf(parent)];
      running().reached = undefined;
    },
    settled(promise) {
      const place = placeOf(promise);
      place.start = union(place.start, current());
      place.joinAwaited();
    },
  });
  // Only the last of their promises settles these, but they wait for all.
  for (const name of ['all', 'allSettled']) {
    wrap(Promise, name, (combine, [values]) => {
      const combined = combine(values);
      if (Array.isArray(values)) placeOf(combined).awaited = values.filter(value => value instanceof Promise).map(placeOf);
      return combined;
    });
  }
}

function reset() {
  generation++;
  lastStep = 0;
  strands = [];
  tips = [];
  unreported = [];
}

module.exports = { install, reset, step, answering, report };
