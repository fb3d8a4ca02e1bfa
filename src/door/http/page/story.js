// Says in words what is the matter, and what happened.

import { $, capital, clock, count, h, nodes, plural } from './dom.js';
import { linkOf, stateOf } from './cluster.js';

const MOST_EVENTS = 60;

export class Story {
  before = null;
  told = [];

  constructor(cluster) {
    this.cluster = cluster;
    const { told = [], roles } = JSON.parse(sessionStorage.getItem('story') ?? '{}');
    sessionStorage.removeItem('story');
    told.forEach((event) => this.tell(...event));
    this.savedRoles = roles && new Map(roles);
  }

  /** For the same page, when it is loaded again. */
  save() {
    sessionStorage.setItem('story', JSON.stringify({ told: this.told, roles: this.before ? [...this.before.roles] : undefined }));
  }

  tell(text, why = '', kind = '', time = Date.now()) {
    this.told = [...this.told, [text, why, kind, time]].slice(-MOST_EVENTS);
    $('events').prepend(h('li', { class: kind },
      h('time', {}, clock(time)), h('p', {}, text, why && h('small', {}, why))));
    while ($('events').children.length > MOST_EVENTS) {
      $('events').lastChild.remove();
    }
  }

  update() {
    const { leader, voters, all, quorum } = this.cluster;
    if (!this.cluster.known) {
      return;
    }
    this.sayNow();
    const now = {
      leader: leader?.id ?? 0,
      majority: voters.filter((node) => node.up).length >= quorum,
      roles: new Map(all.filter((node) => node.role || node.leaves).map((node) => [node.id, node.role ?? 'leaving'])),
      base: this.cluster.base,
      states: new Map(all.map((node) => [node.id, { up: node.up, joins: node.joins, ...stateOf(node) }])),
      links: new Map(all.flatMap((a) => all.filter((b) => b.id > a.id).map((b) => {
        const [link, state] = [`${a.id}–${b.id}`, linkOf(a, b)];
        const unknown = state === 'silent' && this.before?.links.get(link) === 'cut';
        return [link, unknown ? 'cut' : state];
      }))),
    };
    if (this.before) {
      this.compare(this.before, now);
    } else if (this.savedRoles) {
      this.compareRoles(this.savedRoles, now.roles);
    } else {
      this.tell('You have opened this page.', 'Kill the leader, or cut a link, and see what the others do.');
    }
    this.before = { ...now, lastLeader: now.leader || this.before?.lastLeader || 0 };
  }

  compare(old, now) {
    const { quorum, voters } = this.cluster;
    const up = voters.filter((node) => node.up);
    this.compareRoles(old.roles, now.roles);
    for (const [id, state] of now.states) {
      if (old.states.has(id) && this.cluster.nodes.get(id).role) {
        this.compareNode(id, old.states.get(id), state, id === old.lastLeader);
      }
    }
    for (const [link, state] of now.links) {
      if (state === 'cut' && old.links.get(link) !== 'cut') {
        this.tell(`The link ${link} is cut.`, 'Both nodes still reach the others, and learn through them.', 'bad');
      } else if (state !== 'cut' && old.links.get(link) === 'cut') {
        this.tell(`The link ${link} is mended.`, '', 'good');
      }
    }
    if (now.leader && old.lastLeader && now.leader !== old.lastLeader) {
      this.tell(`Node ${now.leader} leads now.`,
        `${capital(plural(quorum, 'node'))} of ${voters.length} voted for it. Each acknowledged write is on the disk of at least one of them, so the new leader has them all.`, 'good');
    }
    if (now.base > old.base) {
      this.tell(`The blocks below ${count(now.base)} are pruned.`, 'A majority has the same checkpoint of the keys at that block. It takes their place, and their space comes back.', 'good');
    }
    if (old.majority && !now.majority) {
      this.tell('There is no majority.', `${up.length} of ${voters.length} voters answer, and ${quorum} are needed: writes are refused, and what was acknowledged stays on the disks.`, 'bad');
    } else if (!old.majority && now.majority) {
      this.tell('There is a majority again.', '', 'good');
    }
  }

  compareRoles(old, now) {
    const majority = `${this.cluster.quorum} of ${plural(this.cluster.voters.length, 'voter')}`;
    const overlap = `A majority is ${majority} now. Voters change one at a time, so it shares a node with every majority before.`;
    const words = {
      joining: ['joins.', `It fetches the chain without a vote, so a majority stays ${majority} until it has caught up.`],
      learner: ['is a learner.', 'It gets all blocks and serves clients, and counts in no majority.'],
      voter: ['votes.', overlap],
      leaving: ['leaves.', `${overlap} The node must run until the change is done.`],
      gone: ['is removed, and may be switched off.', `The others need it no more: a majority is ${majority}.`],
    };
    for (const id of new Set([...old.keys(), ...now.keys()])) {
      if (old.get(id) !== now.get(id)) {
        const [text, why] = words[now.get(id) ?? 'gone'];
        this.tell(`Node ${id} ${text}`, why, 'good');
      }
    }
  }

  compareNode(id, old, now, led) {
    const node = this.cluster.nodes.get(id);
    if (old.up && !now.up) {
      this.tell(`Node ${id} does not answer any more.`, led
        ? 'It was the leader: the others elect a new one.'
        : this.cluster.leader ? 'The others have all that it had, and go on without it.' : '', 'bad');
    } else if (!old.up && now.up) {
      if (old.joins || old.word === 'no page') {
        return;  // It is new.
      }
      const missed = Math.max(...this.cluster.up.map((other) => other.now.decided)) - node.now.applied;
      this.tell(`Node ${id} is back.`, missed > 0 ? `It lacks ${plural(missed, 'block')}, and fetches them from the others.` : 'It verified and replayed its own chain.', 'good');
    } else if (old.word !== now.word) {
      const words = {
        paused: 'is paused: it neither hears nor answers.',
        repairs: 'has lost blocks on its disk, and fetches them from the others by their hashes.',
        installs: 'lacks blocks that the others have pruned, and fetches their checkpoint.',
        'disk full': 'has a full disk: it takes no new blocks, and serves what it has.',
        learns: 'has lost its memory: it learns without a vote, until a decided block readmits it.',
        'catches up': `catches up: ${count(node.now?.applied ?? 0)} of ${count(node.now?.goal ?? 0)} blocks.`,
      };
      const whole = { installs: 'has installed the checkpoint.', repairs: 'has all of its blocks again.', 'catches up': 'has caught up.', learns: 'is readmitted, and votes again.', 'disk full': 'has room on its disk again.', paused: 'goes on.' };
      const text = words[now.word] ?? whole[old.word];
      if (text) {
        this.tell(`Node ${id} ${text}`, '', words[now.word] ? 'bad' : 'good');
      }
    }
  }

  /** The headline: the situation, and why nothing is lost. */
  sayNow() {
    const { leader, voters, quorum } = this.cluster;
    const [up, away] = [true, false].map((answers) => voters.filter((node) => node.up === answers));
    const [kind, words, reason] = this.judge(leader, up, voters, away, quorum);
    $('situation').textContent = words;
    $('situation').className = kind;
    $('reason').textContent = [reason, ...this.others()].join(' ');
    document.title = `${{ good: '', busy: '… ', bad: '! ' }[kind]}${words.replace(/\.$/, '')} – cairn`;
  }

  /** Sentences on the nodes that have no vote. */
  others() {
    const words = { joining: 'joins, and has no vote yet', learner: 'is a learner, without a vote' };
    return this.cluster.all.filter((node) => node.role !== 'voter').map(({ id, role, leaves, removed }) =>
      `Node ${id} ${words[role] ?? (leaves ? 'leaves' : removed ? 'is removed' : 'is no member')}.`);
  }

  /** Only the voters count here. */
  judge(leader, up, all, away, quorum) {
    const forming = up.find((node) => node.now.role === 'forming');
    const kind = all.length === this.cluster.all.length ? 'node' : 'voter';
    if (up.length === 0) {
      return ['bad', `No ${kind} answers.`, 'Start the nodes again: what they acknowledged is on their disks.'];
    }
    if (forming && !leader) {
      return ['busy', 'A new cluster is forming.', `At the first start all ${all.length} nodes must be up at the same time.${away.length ? ` It waits for ${nodes(away.map((n) => n.id))}.` : ''}`];
    }
    if (leader) {
      const full = up.filter((node) => node.now.full);
      if (full.length >= all.length - quorum + 1) {
        return ['bad', 'The disks are full.', `${capital(nodes(full.map((n) => n.id)))} take no new blocks, so writes are refused. Reads go on, and nothing is lost.`];
      }
      return away.length === 0
        ? ['good', `Node ${leader.id} leads, and all ${all.length} ${kind}s are up.`, `A write is acknowledged once it is on ${quorum} of ${all.length} disks.`]
        : ['good', `Node ${leader.id} leads; ${nodes(away.map((n) => n.id))} ${away.length === 1 ? 'is' : 'are'} down.`, `Writes go on: ${quorum} of ${all.length} ${kind}s are enough, and every acknowledged write is on at least ${quorum} disks.`];
    }
    const connected = Math.max(...up.map((node) => 1 + all.filter(({ id }) => node.now.links[id] === 'up').length));
    return connected >= quorum
      ? ['busy', 'The nodes elect a leader.', `Writes wait for a moment. ${quorum} nodes must agree, and one of them has every acknowledged write.`]
      : ['bad', 'There is no majority.', `${connected} of ${all.length} ${kind}s are connected, and ${quorum} are needed. Writes are refused until one more is back; nothing that was acknowledged is lost.`];
  }
}
