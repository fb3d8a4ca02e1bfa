// Requests to the nodes. A cluster with keys wants a client's token; it is asked for once, and kept as
// long as this tab is open.

import { $, h, setChildren } from './dom.js';
import { relayFetch } from './relay.js';

const OUTCOME_UNKNOWN = 504;  // the status of HTTP

let token = sessionStorage.getItem('token');
let asking = null;

function askForToken(why) {
  return new Promise((resolve) => {
    const box = h('input', { id: 'secret', type: 'password', autocomplete: 'off', required: true });
    setChildren($('token'),
      h('h2', { id: 'token-title' }, 'This cluster has keys'),
      h('form', { method: 'dialog' },
        h('label', { for: 'secret' }, why), box,
        h('p', { class: 'quiet' }, h('code', {}, 'cairn keys token'), ' makes one for a client of the cluster file.'),
        h('button', {}, 'Continue')));
    $('token').oncancel = (event) => event.preventDefault();
    $('token').onclose = () => {
      // fetch throws for a header with some other characters, and the page would never ask again.
      token = box.value.trim().replace(/[^ -~]/g, '?');
      sessionStorage.setItem('token', token);
      resolve();
    };
    $('token').showModal();
  });
}

/** As fetch, with the token. `options.timeout` is in milliseconds, and excludes the wait for the token. An
 * `optional` request never asks for another token. */
export async function request(url, options = {}) {
  const sent = token;
  const signal = options.timeout ? AbortSignal.timeout(options.timeout) : options.signal;
  const reply = await (url.startsWith('relay:') ? relayFetch : fetch)(url, { ...options, signal, headers: sent ? { Authorization: `Bearer ${sent}` } : {} });
  if (reply.status !== 401 || options.optional) {
    return reply;
  }
  if (sent === token) {
    asking ??= askForToken(sent ? 'No client has this token. Enter another one:' : 'The token of a client:').finally(() => { asking = null; });
    await asking;
  }
  return request(url, options);
}

/** Returns the reply's JSON. Throws a refusal with its `message`, `error` and `status`. */
export async function answer(reply) {
  const json = await reply.json();
  if (!reply.ok) {
    throw Object.assign(new Error(json.message), { error: json.error, status: reply.status });
  }
  return json;
}

/** Returns the JSON of the reply, or its Blob if `options.isFile`. Every error has a message for the user, which
 * calls the server `name`. An error has no `status` if the server did not answer. */
export async function call(name, url, options) {
  try {
    const reply = await request(url, options);
    return await (reply.ok && options.isFile ? reply.blob() : answer(reply));
  } catch (error) {
    const isUnknown = options.method === 'POST' && (!error.status || error.status === OUTCOME_UNKNOWN);
    if (error.status && !isUnknown) {
      throw error;
    }
    const why = error.status ? `got no decision: ${error.message}` : 'did not answer';
    throw Object.assign(new Error(`${isUnknown ? 'The outcome is unknown. ' : ''}${name} ${why}.`), { isUnknown, status: error.status });
  }
}
