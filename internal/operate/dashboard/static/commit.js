// This module shows the Git commit of a version.
import { html } from './ui.js';

/** @param {{ commit?: Doc.Commit }} props */
export const Commit = ({ commit }) => commit && html`<span class="commit">
  <code title=${`Git commit ${commit.hash}`}>${commit.hash.slice(0, 7)}</code> <bdi>${commit.subject}</bdi>
  ${commit.dirty && html` <span class="badge">uncommitted changes</span>`}</span>`;
