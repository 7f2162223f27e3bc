// Client for the API that serves this page. The token is kept only in this browser tab.

const token = {
  get: () => sessionStorage.getItem("token") || "",
  set: (value) => (value ? sessionStorage.setItem("token", value) : sessionStorage.removeItem("token")),
};

// Refusal is an error response, with advice on how to resolve it.
class Refusal extends Error {
  constructor(status, body) {
    super(body.message || `the server returned HTTP ${status}`);
    Object.assign(this, { status, code: body.code, todo: body.do, uncertain: body.uncertain, verdicts: body.verdicts || [] });
  }
}

async function call(method, path, body, signal) {
  const headers = {};
  if (token.get()) headers.Authorization = `Bearer ${token.get()}`;
  if (body) headers["Content-Type"] = "application/json";
  const answer = await fetch(`api/v1/${path}`, { method, headers, body: body && JSON.stringify(body), signal });
  if (!answer.ok) throw new Refusal(answer.status, await answer.json().catch(() => ({})));
  return answer;
}

const ask = async (path, signal) => (await call("GET", path, undefined, signal)).json();
const send = async (path, body) => (await call("POST", path, body)).json();
const clusterPath = (name) => `clusters/${encodeURIComponent(name)}`;

// listen passes on a cluster's events until the signal aborts it, and reconnects when the stream
// closes. An EventSource cannot send the token.
async function listen(name, signal, hear, lost) {
  for (let pause = 250; !signal.aborted; pause = Math.min(pause * 2, 4000)) {
    try {
      const answer = await call("GET", `${clusterPath(name)}/events`, undefined, signal);
      const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
      let timer;
      for (let text = ""; ; ) {
        clearTimeout(timer);
        timer = setTimeout(() => reader.cancel(), 25000); // the server sends a message at least every 10 s
        const { done, value } = await reader.read();
        if (done) throw new Error("the stream has ended");
        const events = (text + value).split("\n\n");
        text = events.pop();
        for (const event of events) {
          const kind = /^event: (.*)$/m.exec(event), data = /^data: (.*)$/m.exec(event);
          if (kind && data) hear(kind[1], JSON.parse(data[1]));
        }
        pause = 250;
      }
    } catch (err) {
      if (signal.aborted) return;
      lost(err);
      if (err.status === 401 || err.status === 403 || err.status === 404) return;
      await new Promise((wake) => setTimeout(wake, pause));
    }
  }
}
