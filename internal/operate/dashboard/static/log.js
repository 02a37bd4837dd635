// This module selects the logs that the pages of a process and of a node show.
import { useMemo, useRef, useState } from './vendor/standalone.module.js';
import { html, Choice, Empty, NodeChoice, useFetch } from './ui.js';
import { apiURL, get, joinNames, pagePath, updateQuery } from './router.js';
import { nick, findNode, state } from './store.js';
import { isFailed, isFlapping, isServing } from './facts.js';
import { stripAnsi } from './ansi.js';
import { LogViewer } from './logviewer.js';
import { useFileLog } from './filelog.js';
import { useMergedLog } from './mergedlog.js';

const download = (file) => html`<a class="b" download href=${apiURL('log/file', file)}>Download ${file.channel}</a>`;

// DaemonLog shows the log of a node's daemon.
export function DaemonLog({ node, query }) {
  const file = { node, process: '', channel: 'main' };
  return html`<${LogViewer} useLog=${useFileLog} source=${file} query=${query} starts=${{ node }}
    more=${download(file)} />`;
}

// ProcessLog shows stdout by default. Once the process has failed, it shows both channels, because the cause is
// usually on stderr. The user's choice of channel takes precedence. Of a file that other processes write to as
// well, it shows only the lines that may be from this process.
export function ProcessLog({ p, c, query }) {
  const [sharedFile, setSharedFile] = useState('');
  const prefix = useMemo(() => (l) => l.name && l.name !== p.name && html`<span class="by">${l.name} </span>`, [p.name]);
  const hasFailed = useRef(false);
  hasFailed.current ||= isFailed(p) || isFlapping(p) || p.state === 'BACKOFF';
  const has = ['stdout', 'stderr'].filter((k) => c[k]);
  const where = html`<${NodeChoice} p=${p} id=${c.node} />`;
  const names = joinNames([p.name]);
  const allNodes = state.cluster.clustered
    && html`<a class="b" href=${pagePath(['logs'], { p: names })}>Logs from all nodes</a>`;
  if (!has.length) {
    return html`<div class="acts">${where}</div>
      <${Empty}>It has no log: stdout_logfile and stderr_logfile are NONE.<//>`;
  }
  if (!isServing(findNode(c.node))) {
    return html`<div class="acts">${where}${allNodes}</div>
      <${Empty}>The log on ${nick(c.node)} cannot be read: the node is down.<//>`;
  }
  const wanted = query.channel || (hasFailed.current ? 'both' : '');
  const channels = has.includes(wanted) ? [wanted] : wanted === 'both' ? has : has.slice(0, 1);
  const files = channels.map((channel) => ({ node: c.node, process: p.name, channel }));
  const key = [p.name, c.node, ...channels].join();
  const nodes = state.cluster.clustered ? nick(c.node) : 'all';
  const reader = files.length === 1 && sharedFile !== key
    ? { useLog: useFileLog, source: files[0], onShared: () => setSharedFile(key) }
    : { useLog: useMergedLog, source: { names, nodes, ...Object.fromEntries(channels.map((k) => [k, true])) } };
  return html`<${LogViewer} key=${`${key} ${sharedFile === key}`} ...${reader} query=${query} prefix=${prefix}
    starts=${{ name: p.name, node: c.node }} more=${[...files.map(download), allNodes]}>${where}
    <${Choice} label="Channel" value=${channels.length > 1 ? 'both' : channels[0]} options=${[...has.map((k) => [k]),
      ...(has.length > 1 ? [['both', 'both']] : [])]} onChange=${(v) => updateQuery({ channel: v })} /><//>`;
}

// LastLines shows the last lines of the first log channel that is not empty. It reads them again when run changes.
export function LastLines({ channels, count, run = '', ...where }) {
  const { value } = useFetch(async () => {
    for (const channel of channels) {
      const c = await get('log', { ...where, channel, limit: 4096 });
      if (c.text.trim()) return c;
    }
  }, [run]);
  return value ? html`<p class="muted">Last lines of ${value.channel}</p><pre class="tail" tabindex="0">
    ${value.text.trimEnd().split('\n').slice(-count).map(stripAnsi).join('\n')}</pre>` : null;
}
