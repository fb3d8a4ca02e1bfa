// Requests to the nodes. A cluster with keys wants a client's token; it is asked for once, and kept as
// long as this tab is open.

import { h, put, $ } from './dom.js';

let token = sessionStorage.getItem('token');
let asking = null;

function askForToken(why) {
  return new Promise((resolve) => {
    const box = h('input', { id: 'secret', type: 'password', autocomplete: 'off', required: true });
    put($('token'),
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
  const reply = await fetch(url, { ...options, signal, headers: sent ? { Authorization: `Bearer ${sent}` } : {} });
  if (reply.status !== 401 || options.optional) {
    return reply;
  }
  if (sent === token) {
    asking ??= askForToken(sent ? 'No client has this token. Enter another one:' : 'The token of a client:').finally(() => { asking = null; });
    await asking;
  }
  return request(url, options);
}

/** The events of a stream, as they come. */
export async function* eventsOf(reply) {
  const reader = reply.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let text = '';;) {
    const { done, value } = await reader.read();
    if (done) {
      return;
    }
    const events = (text + value).split('\n\n');
    text = events.pop();
    yield* events.map((event) => JSON.parse(event.slice('data: '.length)));
  }
}
