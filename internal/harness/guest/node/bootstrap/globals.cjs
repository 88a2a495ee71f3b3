// Undoes what a process has done to globals and built-in modules. The simulator
// reports any other state that survives, as soon as it changes a request.
'use strict';
const { quit } = require('./channel.cjs');

const CLASSES = [Object, Function, Array, String, Number, BigInt, Symbol, Promise, Error, Date, Map, Set, RegExp];
const MODULES = ['fs', 'net', 'http', 'https', 'dns', 'timers', 'module'];

/**
 * @param {object} target
 * @returns {() => void} Restores the properties that the target has now, or retires
 * the interpreter if that is impossible.
 */
function saveProperties(target) {
  const saved = new Map(Reflect.ownKeys(target).map(key => [key, Reflect.getOwnPropertyDescriptor(target, key) ?? {}]));
  return () => {
    for (const key of Reflect.ownKeys(target)) {
      const stuck = !saved.has(key) && !Reflect.deleteProperty(target, key) && !Reflect.set(target, key, undefined);
      // Libraries such as bluebird leave constants on built-ins, and expect to find them again.
      if (stuck && target === globalThis) quit(0);
    }
    for (const [key, old] of saved) {
      const now = Reflect.getOwnPropertyDescriptor(target, key);
      const changed = !now || !Object.is(now.value, old.value) || now.get !== old.get;
      if (changed && !Reflect.defineProperty(target, key, old)) quit(0);
    }
  };
}

/**
 * @param {NodeJS.EventEmitter} emitter
 * @returns {() => void} Removes the listeners that are added from now on.
 */
function saveListeners(emitter) {
  const saved = new Set(emitter.eventNames().flatMap(event => emitter.listeners(event)));
  return () => {
    for (const event of emitter.eventNames()) {
      for (const listener of emitter.listeners(event)) {
        if (!saved.has(listener)) emitter.off(event, /** @type {() => void} */ (listener));
      }
    }
  };
}

/** @returns {() => void} Restores the present state. */
function save() {
  const folder = process.cwd();
  const objects = [
    globalThis, process, console, Math, JSON, Reflect,
    ...CLASSES, ...CLASSES.map(({ prototype }) => prototype), ...MODULES.map(name => require(`node:${name}`)),
  ];
  const streams = [process.stdout, process.stderr];
  const steps = [...[process, ...streams].map(saveListeners), ...[...objects, ...streams].map(saveProperties)];
  return () => {
    for (const restore of steps) restore();
    process.chdir(folder);
  };
}

module.exports = { save };
