// Calls a node through `cairn dev` (dev/dev_relay.h), which relays HTTP/1.0 in both directions.

const HEAD_END = '\r\n\r\n';

const calls = new Map();  // The controllers of the unfinished replies, by number.
let lastCall = 0;
let channel = null;  // { id, abort }: a promise of the channel's id, and its AbortController.

/** Yields the JSON events of a server-sent event stream as they arrive. */
export async function* readEvents(reply) {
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

/** Closes or fails the call's reply stream. Returns false if the call had already ended. */
function endCall(call, error) {
  calls.get(call)?.[error ? 'error' : 'close'](error);
  return calls.delete(call);
}

/** Gives the channel's connection back to the browser, unless a call still needs it. */
export function closeIdleChannel() {
  if (calls.size === 0) {
    channel?.abort.abort();
    channel = null;
  }
}

/** Passes the channel's id to `onOpen`, then delivers replies until the connection ends. */
async function listen(onOpen, signal) {
  try {
    const events = readEvents(await fetch('relay', { method: 'POST', signal }));
    onOpen((await events.next()).value);
    for await (const { call, base64 } of events) {
      if (base64) {
        calls.get(call)?.enqueue(atob(base64));
      } else {
        endCall(call);
      }
    }
  } catch {
    onOpen();
  }
  if (!signal.aborted) {
    channel = null;
    [...calls.keys()].forEach((call) => endCall(call));
  }
}

/** Like fetch, but for a URL such as "relay:3/status". */
export async function relayFetch(url, { method = 'GET', headers, body = '', signal }) {
  const [, node, path] = /^relay:(\d+)(.*)/.exec(url);
  const call = (lastCall += 1);
  const reader = new ReadableStream({ start: (controller) => { calls.set(call, controller); } }).getReader();
  const fields = Object.entries({ ...headers, 'Content-Length': new Blob([body]).size }).map((field) => `\r\n${field.join(': ')}`);
  const abort = new AbortController();
  channel = channel ?? { id: new Promise((resolve) => { listen(resolve, abort.signal); }), abort };
  const { id } = channel;
  const post = async (query, bytes) => fetch(`relay?channel=${await id}&call=${call}${query}`, { method: 'POST', body: bytes });
  const sent = post(`&node=${node}`, new Blob([`${method} ${path} HTTP/1.0`, ...fields, HEAD_END, body]))
    .then(async (reply) => reply.ok || endCall(call, Object.assign(new Error((await reply.json()).message), { status: reply.status })))
    .catch((error) => endCall(call, error));
  signal?.addEventListener('abort', () => endCall(call, signal.reason) && sent.then(() => post('')).catch(() => {}));

  const next = async (isNeeded) => (await reader.read()).value ?? (isNeeded && Promise.reject(new Error('The connection broke.')));
  const readHead = async (start) => (start.includes(HEAD_END) ? start : readHead(start + await next(true)));
  const text = await readHead('');
  const [head] = text.split(HEAD_END, 1);
  let missing = Number(/Content-Length: (\d+)/.exec(head)?.[1] ?? 0);
  const pass = (controller, chunk) => {
    missing -= chunk.length;
    controller.enqueue(Uint8Array.from(chunk, (char) => char.charCodeAt(0)));
  };
  return new Response(new ReadableStream({
    start: (controller) => pass(controller, text.slice(head.length + HEAD_END.length)),
    pull: (controller) => next(missing > 0).then((chunk) => (chunk ? pass(controller, chunk) : controller.close())),
  }), { status: Number(head.split(' ')[1]) });
}
