// The logs of several programs in one view.
import { html, Head } from '../ui.js';

export const LogsPage = () => html`<${Head} title="Logs" />`;
