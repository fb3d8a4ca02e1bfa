// Line ends. A text box turns each CR LF and each CR into LF, so the page has to put them back.

/** 'lf', 'crlf', or 'mixed' for a text whose line ends a text box can't keep. */
export function detectLineEnds(text) {
  if (!text.includes('\r')) {
    return 'lf';
  }
  return /[\r\n]/.test(text.split('\r\n').join('')) ? 'mixed' : 'crlf';
}

/** What to store for the text of a box. */
export const restoreLineEnds = (text, crlf) => (crlf ? text.replace(/\n/g, '\r\n') : text);
