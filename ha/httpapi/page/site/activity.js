// The charts, the state of each member over time, and the events, all from the server's recording.

const periods = { "10m": "10 minutes", "1h": "1 hour", "24h": "24 hours" };
const seriesColors = 6; // the number of classes c0, c1, ... in dashboard.css

// showActivity renders a recording. pointed is the position of the pointer on the time axis, from 0
// to 1, or undefined. The legends show the values at that position, or else the latest ones.
function showActivity(s, recording, period, pointed) {
  const heading = el("div", { class: "heading" }, el("h2", {}, "Activity"),
    el("div", { class: "periods", role: "group", "aria-label": "Period" }, Object.entries(periods).map(([value, text]) =>
      el("button", { type: "button", "data-do": "period", "data-period": value, "aria-pressed": String(value === period) }, text))));
  if (!recording) return el("section", {}, heading, el("p", { class: "panel quiet" }, "The recording has not been loaded yet."));
  const axis = timeAxis(recording, pointed), samples = axis.samples;
  const ofMembers = (field) => s.members.map((m, i) => ({ name: m.name, color: i % seriesColors, values: samples.map((x) => x.members[m.name]?.[field] ?? -1) }))
    .filter((line) => line.values.some((v) => v >= 0));
  const sessions = ofMembers("connections");
  return el("section", {}, heading,
    el("div", { class: "charts" },
      showChart("Replay lag", axis, ofMembers("lag"), volume, 1024),
      showChart("WAL written", axis, [{ name: "primary", color: 0, values: walRates(axis) }], (v) => `${volume(v)}/s`, 1024),
      sessions.length > 0 && showChart("Connections", axis, sessions, String, 4)),
    el("div", { class: "halves" }, showLanes(s, axis, recording.since), showEvents(recording.events)));
}

// timeAxis places the samples on an axis from 0 to 100. A recording that is shorter than the period
// is stretched to fill the axis. Times are in milliseconds by the server's clock.
function timeAxis(recording, pointed) {
  const end = +moment(recording.now), step = recording.step / 1e6, since = +moment(recording.since);
  const start = Math.max(end - recording.window / 1e6 + step, Math.min(since, end - 12 * step));
  const samples = recording.samples.map((x) => ({ ...x, from: Math.max(+moment(x.at), since, start), to: Math.min(+moment(x.at) + step, end) }));
  const at = start + pointed * (end - start);
  const label = (time) => new Date(time).toLocaleString([], { weekday: end - start > 12 * 3600e3 ? "short" : undefined, hour: "numeric", minute: "2-digit", second: step < 30e3 ? "2-digit" : undefined });
  return {
    samples, pointed, x: (time) => (100 * (time - start)) / (end - start),
    selected: pointed === undefined ? samples.length - 1 : samples.findIndex((x) => x.from <= at && at <= x.to),
    selectedTime: pointed === undefined ? "" : label(at),
    ticks: () => el("div", { class: "ticks" }, [start, (start + end) / 2, end].map((time) => el("span", {}, label(time)))),
  };
}

// walRates returns bytes per second for each sample. A primary reports its position only every few
// seconds, so each rate is an average over at least 15 seconds.
function walRates({ samples }) {
  return samples.map((sample, i) => {
    const recent = samples.slice(0, i + 1).filter((x) => x.to > sample.to - 15e3);
    return recent.reduce((sum, x) => sum + x.written, 0) / Math.max(1, (sample.to - recent[0].from) / 1000);
  });
}

// showChart draws one line for each series. A negative value is unknown and leaves a gap.
function showChart(title, axis, series, format, leastTop) {
  const peak = Math.max(0, ...series.flatMap((line) => line.values)), top = 2 ** Math.ceil(Math.log2(Math.max(peak, leastTop)));
  const draw = ({ values, color }) => {
    const runs = [];
    axis.samples.forEach((sample, i) => {
      if (values[i] < 0) return;
      const y = 100 - (100 * values[i]) / top, continues = values[i - 1] >= 0 && axis.samples[i - 1].to === sample.from;
      if (!continues) runs.push([[axis.x(sample.from), y]]);
      runs.at(-1).push([axis.x(sample.to), y]);
    });
    return [el("path", { class: `area c${color}`, d: runs.map((run) => `M${run[0][0]},100L${run.join("L")}V100Z`).join("") }),
      el("path", { class: `line c${color}`, d: runs.map((run) => `M${run.join("L")}`).join("") })];
  };
  return el("div", { class: "panel chart", "data-key": title },
    el("div", { class: "heading" }, el("h3", {}, title), el("span", { class: "quiet small" }, axis.selectedTime || (series.length ? `peak ${format(peak)}` : "no data"))),
    el("div", { class: "plot" },
      el("div", { class: "scale" }, [top, top / 2, 0].map((v) => el("span", {}, v ? format(v) : "0"))),
      el("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none", role: "img", "aria-label": `${title} over time, with a peak of ${format(peak)}` },
        el("path", { class: "grid", d: "M0,0H100M0,50H100M0,100H100" }), series.map(draw),
        axis.pointed !== undefined && el("path", { class: "cursor", d: `M${100 * axis.pointed},0V100` })),
      axis.ticks()),
    el("p", { class: "legend" }, series.map(({ name, color, values }) =>
      el("span", {}, el("i", { class: `dot c${color}` }), `${name} `, el("b", {}, values[axis.selected] >= 0 ? format(values[axis.selected]) : "–")))));
}

function showLanes(s, axis, since) {
  const lane = (name) => {
    const spans = [];
    for (const { from, to, members } of axis.samples) {
      const condition = members[name]?.condition, last = spans.at(-1);
      if (last && last.condition === condition && last.to === from) last.to = to;
      else if (condition) spans.push({ condition, from, to });
    }
    return [el("span", { title: name }, name), el("div", { class: "lane", "aria-hidden": "true" }, spans.map(({ condition, from, to }) =>
      el("i", { class: condition, title: kinds[condition], style: { left: `${axis.x(from)}%`, right: `${100 - axis.x(to)}%` } })))];
  };
  return el("div", { class: "panel" },
    el("div", { class: "heading" }, el("h3", {}, "Member states"), el("span", { class: "quiet small" }, "recorded since ", when(since))),
    el("div", { class: "lanes" }, s.members.map((m) => lane(m.name)), axis.ticks()),
    el("p", { class: "legend" }, Object.entries(kinds).map(([k, text]) => el("span", {}, el("span", { class: "lane" }, el("i", { class: k })), text))));
}

function showEvents(events) {
  return el("div", { class: "panel" }, el("div", { class: "heading" }, el("h3", {}, "Events")),
    el("ol", { class: "events", tabindex: "0", "aria-label": "Events, the newest first" }, events.length
      ? events.toReversed().map((e) => el("li", { class: { critical: "bad", warning: "warn" }[e.severity] }, when(e.at), el("span", {}, e.text)))
      : el("li", { class: "quiet" }, "Nothing has changed in this period.")));
}
