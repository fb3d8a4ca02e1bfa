// The button that adds a node, and what the last change of the members has said.

import { $, h, put } from './dom.js';

const MOST_NODES = 9;

export class Members {
  constructor(cluster) {
    this.cluster = cluster;
    this.busy = false;
    this.button = h('button', { class: 'quiet', 'data-does': 'Add a node', onclick: () => this.change('/add') }, 'Add a node');
    this.command = h('code');
    this.said = h('p', { class: 'quiet', role: 'status' });
    put($('members'), h('p', {}, this.button, ' ', this.command), this.said);
  }

  update() {
    const { dev, members } = this.cluster;
    let free = 1;
    while (members.some((node) => node.id === free)) {
      free += 1;
    }
    this.button.hidden = !dev;
    this.button.disabled = this.busy || free > MOST_NODES;
    this.command.textContent = free > MOST_NODES || !dev ? '' : `cairn dev add ${free}`;
  }

  /** `cairn dev` answers when the change is done. */
  async change(path) {
    this.busy = true;
    this.said.textContent = '';
    this.update();
    try {
      this.said.textContent = (await this.cluster.askDev(path)).message;
    } catch (error) {
      this.said.textContent = error.message;
    }
    this.busy = false;
    this.update();
  }
}
