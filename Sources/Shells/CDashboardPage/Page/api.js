// Talks to `podmesh dashboard`, which holds the cluster credentials. The page has only a session.

/** Every feed has a frame twice a second. */
const SILENCE_MAX_MS = 3000;
const RETRY_MIN_MS = 100;
const RETRY_MAX_MS = 2000;

/**
 * @typedef {{code: number, message: string}} Failure `code` is 0 without a response
 * @typedef {object} Frame one line of a feed
 * @property {string} source
 * @property {string} type
 * @property {number} at when it reached `podmesh dashboard`, in milliseconds
 */

/** Exchanges the secret in the URL, if there is one, for a session. */
export async function openSession() {
  const secret = location.hash.match(/^#secret=(\w+)$/)?.[1];
  if (!secret) return;
  history.replaceState(null, "", location.pathname);
  const headers = { authorization: `Bearer ${secret}` };
  const response = await fetch("session", { method: "POST", headers }).catch(() => null);
  // The secret may have opened the session that this browser still has.
  if (!response?.ok) return;
  localStorage.setItem("session", (await response.json()).token);
  // The port may have served another cluster before.
  sessionStorage.clear();
}

export async function request(path, signal) {
  const headers = { authorization: `Bearer ${localStorage.getItem("session")}` };
  const response = await fetch(path, { headers, signal });
  if (response.ok) return response;
  throw Object.assign(new Error((await response.json()).message), { status: response.status });
}

/**
 * Reads a feed, and reconnects until the signal aborts. Each connection starts from scratch.
 * @param {string} path
 * @param {(frames: Frame[]) => void} onFrames
 * @param {(failure: Failure) => void} onFailure
 * @param {AbortSignal} [signal]
 */
export async function follow(path, onFrames, onFailure, signal = new AbortController().signal) {
  let delay = RETRY_MIN_MS;
  while (!signal.aborted) {
    const connection = new AbortController();
    let watchdog;
    const expectFrames = () => {
      clearTimeout(watchdog);
      watchdog = setTimeout(() => connection.abort(), SILENCE_MAX_MS);
    };
    try {
      expectFrames();
      const response = await request(path, AbortSignal.any([signal, connection.signal]));
      for await (const frames of batches(response)) {
        expectFrames();
        delay = RETRY_MIN_MS;
        onFrames(frames);
      }
    } catch (error) {
      if (!signal.aborted) onFailure({ code: error.status ?? 0, message: error.message });
    }
    clearTimeout(watchdog);
    connection.abort();
    await new Promise((resolve) => setTimeout(resolve, delay));
    delay = Math.min(2 * delay, RETRY_MAX_MS);
  }
}

async function* batches(response) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (;;) {
    const { value, done } = await reader.read();
    if (done) throw new Error("the connection was closed");
    const lines = (rest + value).split("\n");
    rest = lines.pop();
    yield lines.map((line) => JSON.parse(line));
  }
}
