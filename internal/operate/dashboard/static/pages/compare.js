// This page compares the processes, programs and apps named in the URL, over a period from an hour to a week.
import { useState } from '../vendor/standalone.module.js';
import { html, Choice, Empty, Head } from '../ui.js';
import { state, useStore } from '../store.js';
import { joinNames, splitNames, updateQuery } from '../router.js';
import { UsageHistory } from '../usage.js';

// A chart can distinguish this many lines without relying on colour.
const maxCompared = 10;

export function ComparePage({ query }) {
  useStore('cluster');
  // Without a selection, the page starts with some of the processes that were running when it opened.
  const [initial] = useState([...state.processes.values()].filter((p) => p.state === 'RUNNING')
    .slice(0, maxCompared / 2).map((p) => p.name));
  const selected = query.p === undefined ? initial : splitNames(query.p);
  const names = [...new Set(selected)].slice(0, maxCompared);
  const show = (list) => updateQuery({ p: joinNames(list) });
  const appsAndPrograms = [...state.processes.values()].filter((p) => p.replica)
    .flatMap((p) => [`${p.name.split(':')[0]}:*`, p.name.replace(/_\d+$/, '')]);
  const others = [...new Set([...state.processes.keys(), ...appsAndPrograms])].filter((name) => !names.includes(name)).sort();
  const add = names.length < maxCompared && html`<${Choice} label="Add" value="" options=${[['', 'a process…'],
    ...others.map((name) => [name])]} onChange=${(name) => name && show([...names, name])} />`;
  return html`<${Head} title="Compare"><span
    class="muted">CPU, memory and availability of up to ${maxCompared} processes</span><//>
    ${names.length ? html`<${UsageHistory} names=${names} query=${query} drop=${(name) =>
      show(names.filter((n) => n !== name))}>${add}<//>`
    : html`<div class="acts">${add}</div><${Empty}>Add a process here, or select several in the <a
      href="ui/processes">list of processes</a>.<//>`}`;
}
