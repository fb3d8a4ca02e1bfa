// Lists the events of events.js.

import { $, formatTime, h } from './dom.js';
import { describeEvents, fingerprint, memberRoles, roleEvents } from './events.js';

const MOST_EVENTS = 60;
// The nodes report one after the other, so a change is told once their reports have come to rest.
const REST_MS = 600;
const LATEST_MS = 3000;

export class Story {
  before = null;
  told = [];
  lastLeader = 0;

  constructor(cluster) {
    this.cluster = cluster;
    const { told = [], roles, lanes = [] } = JSON.parse(sessionStorage.getItem('story') ?? '{}');
    sessionStorage.removeItem('story');
    told.forEach((event) => this.tell(...event));
    this.savedRoles = roles;
    cluster.recording.resume(lanes);
  }

  /** Keeps the list and the recording for the same page, when it is loaded again. */
  save() {
    const story = { told: this.told, roles: this.before ? memberRoles(this.before) : undefined };
    try {
      sessionStorage.setItem('story', JSON.stringify({ ...story, lanes: [...this.cluster.recording.lanes] }));
    } catch {
      this.tell('The earlier steps of the timeline are lost.', 'They did not fit into the browser\'s storage while the page was loaded again.', 'bad');
      sessionStorage.setItem('story', JSON.stringify({ ...story, told: this.told }));
    }
  }

  tell(text, why = '', kind = '', time = Date.now()) {
    this.told = [...this.told, [text, why, kind, time]].slice(-MOST_EVENTS);
    $('events').prepend(h('li', { class: kind, 'data-time': time },
      h('time', {}, formatTime(time)), h('p', {}, text, why && h('small', {}, why))));
    while ($('events').children.length > MOST_EVENTS) {
      $('events').lastChild.remove();
    }
  }

  update() {
    const { known, state } = this.cluster;
    if (!known) {
      return;
    }
    const seen = fingerprint(state);
    if (!this.before) {
      this.tellAll(this.savedRoles ? roleEvents(this.savedRoles, state) : [{
        words: 'You have opened this page.',
        why: this.cluster.allowFaults ? 'Write a key, kill the leader or cut a link, and see what the nodes do.' : '',
      }]);
    } else if (seen !== this.seen) {
      this.changedAt = Date.now();
      this.since ??= this.changedAt;
      clearTimeout(this.timer);
      this.timer = setTimeout(() => this.tellChanges(),
        Math.min(REST_MS, this.since + LATEST_MS - Date.now()));
    } else if (!this.since && !this.isCutOff) {
      this.before = state;
    }
    this.seen = seen;
  }

  /** If no node answers, the page may be cut off. It then compares later states with the last one that it knew. */
  tellChanges() {
    const [wasCutOff, { before }] = [this.isCutOff, this];
    this.isCutOff = this.cluster.up.length === 0;
    const change = this.isCutOff ? { words: 'No node answers any more.', why: 'Either all nodes are down, or this page can\'t reach them.', kind: 'bad' }
      : { words: 'This page reaches the cluster again.', kind: 'good' };
    this.tellAll([...this.isCutOff === Boolean(wasCutOff) ? [] : [change], ...this.isCutOff ? [] : describeEvents(before, this.cluster.state, this.lastLeader)]);
    this.before = this.isCutOff ? before : this.before;
  }

  tellAll(events) {
    // The events get the time of the last change, so that no earlier step of the timeline shows them.
    events.forEach(({ words, why, kind }) => this.tell(words, why, kind, this.changedAt));
    this.before = this.cluster.state;
    this.lastLeader = this.before.leader || this.lastLeader;
    this.since = null;
    this.showUntil(this.until);
  }

  /** Hides the events after a step of the timeline. */
  showUntil(time = Infinity) {
    this.until = time;
    [...$('events').children].forEach((item) => { item.hidden = Number(item.dataset.time) > time; });
  }
}
