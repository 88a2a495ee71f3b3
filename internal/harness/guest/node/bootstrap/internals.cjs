// Access to the private parts of Node.js, which have no types.
'use strict';

/** @type {(name: string) => any} */
const internal = name => require(`internal/${name}`);

/** @type {{internalBinding: (name: string) => any, primordials: object}} */
const { internalBinding: binding, primordials } = internal('test/binding');

/**
 * Replaces properties, including read-only ones and accessors.
 * @param {object} target
 * @param {Record<string, unknown>} properties
 */
function replace(target, properties) {
  for (const [name, value] of Object.entries(properties)) {
    Object.defineProperty(target, name, { value, writable: true, configurable: true });
  }
}

/**
 * Puts a wrapper around a method, if the target has it.
 * @param {any} target
 * @param {string} name
 * @param {(original: (...args: any[]) => any, args: any[], self: any) => unknown} wrapper
 */
function wrap(target, name, wrapper) {
  const original = target?.[name];
  if (typeof original !== 'function') return;
  /** @type {(this: unknown, ...args: unknown[]) => unknown} */
  const wrapped = function (...args) {
    return wrapper(original.bind(this), args, this);
  };
  // util.promisify looks for symbols on the function.
  replace(target, { [name]: Object.setPrototypeOf(wrapped, original) });
}

module.exports = { internal, binding, primordials, replace, wrap };
