// The button that adds a node, and the result of the last membership change.

import { $, h, setChildren } from './dom.js';

const MAX_NODES = 9;

export class Members {
  constructor(cluster) {
    this.cluster = cluster;
    this.busy = false;
    this.button = h('button', { class: 'quiet', 'data-does': 'Add a node', onclick: () => this.change('/add') }, 'Add a node');
    this.command = h('code');
    this.status = h('p', { class: 'quiet', role: 'status' });
    setChildren($('members'), h('p', {}, this.button, ' ', this.command), this.status);
  }

  update() {
    const { dev, members } = this.cluster;
    let freeId = 1;
    while (members.some((node) => node.id === freeId)) {
      freeId += 1;
    }
    this.button.hidden = !dev;
    this.button.disabled = this.busy || freeId > MAX_NODES;
    this.command.textContent = freeId > MAX_NODES || !dev ? '' : `cairn dev add ${freeId}`;
  }

  /** Requests a membership change from `cairn dev`, which replies once the change is complete. */
  async change(path) {
    this.busy = true;
    this.status.textContent = '';
    this.update();
    try {
      this.status.textContent = (await this.cluster.askDev(path)).message;
    } catch (error) {
      this.status.textContent = error.message;
    }
    this.busy = false;
    this.update();
  }
}
