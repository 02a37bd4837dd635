// This module keeps data current that is not part of the event stream.
import { useEffect, useState } from './vendor/standalone.module.js';
import { keepLoading } from './store.js';

/**
 * useLive calls request at once, and again when a topic of the store changes, with at least pause ms between two
 * calls. A change of args drops the value. After an error, the last value stays.
 * @template T
 * @param {() => Promise<T>} request
 * @param {string[]} topics
 * @param {unknown[]} [args]
 * @returns {{ value?: T, error?: string }}
 */
export function useLive(request, topics, args = [], pause = 0) {
  const [got, set] = useState({});
  useEffect(() => {
    let isCurrent = true;
    set({});
    const stop = keepLoading([...topics, 'connection'], async () => {
      const began = performance.now();
      await request().then((value) => isCurrent && set({ value }),
        (e) => isCurrent && set((before) => ({ ...before, error: e.message })));
      // A slow answer lengthens the pause, so that open pages cannot keep a node busy.
      await new Promise((resolve) => { setTimeout(resolve, pause + 2 * (performance.now() - began)); });
    });
    return () => { isCurrent = false; stop(); };
  }, args);
  return got;
}
