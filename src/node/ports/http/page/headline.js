// Shows the headline for the live cluster or for a timeline step.

import { $ } from './dom.js';

export function showHeadline({ kind, words, reason }, isStep = false) {
  if ($('situation').textContent !== words) {
    $('situation').textContent = words;  // A screen reader announces each change.
  }
  $('situation').className = kind;
  $('reason').textContent = reason;
  document.body.classList.toggle('stepping', isStep);
  document.title = `${isStep ? '' : { good: '', busy: '… ', bad: '! ' }[kind]}${words.replace(/\.$/, '')} – cairn`;
}
