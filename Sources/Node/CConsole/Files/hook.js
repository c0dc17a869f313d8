// The details of a job's on_trash in a form. They often repeat the job's own, and must then follow an edit.
import { exactly } from './data.js';
import { escaped, html } from './format.js';

const hasParts = (value) => typeof value === 'object' && value !== null && !JSON.isRawJSON(value);

/** @type {(one: any, other: any) => boolean} The order of keys doesn't matter. */
const isSame = (one, other) => (hasParts(one) && hasParts(other)
  ? Array.isArray(one) === Array.isArray(other) && Object.keys({ ...one, ...other }).every((key) => isSame(one[key], other[key]))
  : JSON.stringify(one ?? null) === JSON.stringify(other ?? null));

/** @type {(hook: any, old: any, edited: any) => any} The hook's details, with the edit wherever they equal the old ones. */
function carried(hook, old, edited) {
  if (isSame(hook, old)) return edited;
  if (![hook, old, edited].every(hasParts)) return hook;
  const parts = Object.entries(hook).map(([key, part]) => [key, key in old ? carried(part, old[key], edited[key]) : part]);
  return Array.isArray(hook) ? parts.map(([, part]) => part) : Object.fromEntries(parts);
}

/** @type {(text: ?string, otherwise?: any) => any} */
function parsed(text, otherwise) {
  try { return text ? exactly(text) : undefined; } catch { return otherwise; }
}

/** @type {(job: object, detailsField: object) => object[]} The field that goes below the one for the details. */
export const hookFields = ({ on_trash: hook, details }, detailsField) => (hook ? [{
  ...detailsField, name: 'hook', label: `Details of its on_trash job ${hook.name}`, initial: '',
  follows: (form) => escaped(JSON.stringify(carried(hook.details, details, parsed(form.details, details)))),
}] : []);

/** @type {(job: object, form: object) => ?object} */
export const hookOf = (job, form) => job.on_trash && { ...job.on_trash, details: parsed(form.hook) };

/** @type {(job: object, form: object) => any} */
export const hookWarning = (job, { details, hook }) => job.on_trash
  && !isSame(parsed(details), job.details) && !isSame(parsed(details), parsed(hook)) && html`
  <p class="problem" role="alert">You have edited the details. Check that those of the on_trash job fit them.</p>`;
