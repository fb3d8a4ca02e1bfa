// Preserves line ends. A text area turns each CR LF and CR into LF, so the page must restore them.

/** Returns 'lf' or 'crlf', or 'mixed' if the line ends would not survive a text area. */
export function detectLineEnds(text) {
  if (!text.includes('\r')) {
    return 'lf';
  }
  return /[\r\n]/.test(text.split('\r\n').join('')) ? 'mixed' : 'crlf';
}

/** Converts the content of a text area into the value to store. */
export const restoreLineEnds = (text, crlf) => (crlf ? text.replace(/\n/g, '\r\n') : text);
