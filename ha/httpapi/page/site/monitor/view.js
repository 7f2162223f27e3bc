// The list of clusters, one cluster, the history and the audit log.

const products = { postgresql: "PostgreSQL", opengauss: "openGauss", mysql: "MySQL", mariadb: "MariaDB" };
const managers = { gausskit: "gausskit", patroni: "Patroni", cm: "CM" };
const ranks = { critical: 3, warning: 2, notice: 1 };
const pageSize = 100; // rows

const toneOf = ({ severity }) => ({ critical: "bad", warning: "warn" })[severity] || "plain";
const capital = (text) => text.replace(/^[a-z](?=[a-z]*( |$))/, (c) => c.toUpperCase()); // leaves addresses alone
const titleOf = (code) => capital(code.replaceAll("-", " ").replace("gtid", "GTID"));
const nameOf = (c) => c.alias || c.name;
const count = (n, noun) => `${n.toLocaleString()} ${noun}${n === 1 ? "" : "s"}`;
const link = (cluster, text) => el("a", { href: `#cluster/${encodeURIComponent(cluster)}` }, text || cluster);
const cell = (label, ...content) => el("td", { "data-label": label }, content);
const table = (titles, rows) => el("table", { class: "list" },
  el("thead", {}, el("tr", {}, titles.map((t) => el("th", { scope: "col" }, t)))), el("tbody", {}, rows));
const recoveryOf = (c) => (c.manager ? `by ${managers[c.manager] || c.manager}` : c.recovery ? "automatic" : "manual");
const showMonitor = (m) => m?.problem && el("p", { class: "note warn" }, capital(m.problem));

const collator = new Intl.Collator(undefined, { numeric: true });

function showClusters({ clusters, monitor }, { search, kind, rows }) {
  const having = (severity) => clusters.filter((c) => c.severity === severity).length;
  const critical = having("critical"), warning = having("warning"), total = count(clusters.length, "cluster");
  const title = clusters.length === 0 ? "No clusters yet"
    : critical ? `${critical} of ${total} ${critical === 1 ? "has" : "have"} critical problems`
    : warning ? `${warning} of ${total} ${warning === 1 ? "has" : "have"} warnings`
    : clusters.length === 1 ? "The cluster is healthy" : `All ${total} are healthy`;
  const words = search.toLowerCase().split(/\s+/);
  const matches = (c) => {
    const text = [c.name, c.alias, ...c.addresses, ...c.problems, ...c.problems.map(titleOf), ...(c.tags || [])].join(" ").toLowerCase();
    return (!kind || c.kind === kind) && words.every((word) => text.includes(word));
  };
  const shown = clusters.filter(matches).sort((a, b) => (ranks[b.severity] || 0) - (ranks[a.severity] || 0) || collator.compare(nameOf(a), nameOf(b)));
  const row = (c) => el("tr", { "data-key": c.name, class: ranks[c.severity] > 1 && toneOf(c) },
    cell(null, link(c.name, nameOf(c))), el("td", { class: "short" }, products[c.kind] || c.kind), cell("primary", c.primary || "none"),
    el("td", { class: "short", "data-label": "up" }, `${c.up} of ${c.addresses.length}`), el("td", { class: "short", "data-label": "recovery" }, recoveryOf(c)),
    cell(null, c.running && el("span", { class: "badge warn" }, `${c.running} in progress`), c.running && " ",
      c.downtime && [el("span", { class: "badge" }, "downtime"), " "], c.error && el("p", { class: "toned" }, capital(c.error)),
      c.problems.length > 0 && el("span", { class: ranks[c.severity] > 1 ? "toned" : "quiet" }, titleOf(c.problems[0])),
      el("span", { class: "quiet" }, c.problems.slice(1).map((code) => `, ${titleOf(code)}`).join(""))));
  return [
    el("section", { class: `now ${critical ? "bad" : warning ? "warn" : "ok"}` }, el("h1", {}, title),
      clusters.length === 0 && el("p", {}, "Add the address of any member, and the monitor finds the others."),
      critical > 0 && warning > 0 && el("p", {}, `${warning} more ${warning === 1 ? "has" : "have"} warnings.`), showMonitor(monitor)),
    el("div", { class: "tools", "data-key": "tools" },
      el("label", {}, "Search names, addresses, tags and problems", el("input", { id: "search", type: "search", autocomplete: "off", value: search })),
      el("label", {}, "Database", el("select", { id: "kind" }, [["", "All"], ...Object.entries(products)].map(([value, text]) => el("option", { value, selected: value === kind }, text)))),
      action("Add a cluster…", "discover")),
    shown.length > 0 && table(["Cluster", "Database", "Primary", "Members up", "Recovery", "Problems"], shown.slice(0, rows).map(row)),
    shown.length === 0 && clusters.length > 0 && el("p", { class: "quiet" }, "No cluster matches."),
    shown.length > rows && el("p", { class: "row quiet" }, `Showing ${rows} of ${shown.length.toLocaleString()}.`, el("button", { type: "button", "data-do": "more" }, "Show more")),
  ];
}

// flatten gathers everything about a member in one object.
function flatten(c) {
  const downtime = (member) => c.downtimes?.find((d) => d.member === member);
  const members = (c.snapshot.members || []).map((m) => {
    const traits = c.traits?.[m.address] || {};
    return { ...m, promotion: "neutral", ...traits, ...c.replication[m.address], ignored: traits.downtime, downtime: downtime(m.address) };
  });
  return { ...c, members, problems: c.problems || [], downtime: downtime(undefined) };
}

const showDowntime = (d) => [`${d.reason}, by ${d.actor}`, d.until && [", until ", when(d.until)]];

// showReadiness says what a failover would do if the primary failed now.
function showReadiness(c) {
  const plan = c.failover;
  if (!plan || c.manager || !hasPrimary(c) || c.members.some((m) => m.group)) return el("p", {});
  const successor = [plan.target, ...(plan.alternatives || [])].join(" or ");
  const remarks = [...(plan.risks || []), ...(plan.doubts || []), ...(plan.notes || [])].map((text) => ` ${capital(text)}.`);
  return el("p", { class: "small quiet" }, plan.refusal ? `If the primary failed now, a failover would be refused: ${plan.refusal}.`
    : [`If the primary failed now, ${successor} could take over${plan.no_loss ? " without losing a commit" : ", and acknowledged commits could be lost"}.`, remarks]);
}

function headline(c) {
  if (c.members.length === 0) return c.error ? "The cluster cannot be monitored" : "Waiting for the first poll";
  const has = (code) => c.problems.some((p) => p.code === code), primary = c.members.find((m) => m.address === c.primary);
  if (has("multiple-primaries")) return "More than one primary accepts writes";
  if (!primary) return "There is no primary";
  if (primary.failure) return `Primary ${primary.address}: ${failures[primary.failure] || primary.failure}`;
  if (has("commits-blocked")) return `Commits are blocked on ${primary.address}`;
  return `${primary.address} ${primary.writable ? "accepts writes" : "is read-only"}`;
}

// showRunning shows an operation and the steps that it is waiting for. Durations end at the monitor's
// last poll, so that the browser's clock does not affect them.
function showRunning(r, now) {
  const since = (at) => span(Math.max(0, Math.round((moment(now) - moment(at)) / 1000)));
  const failed = r.log?.findLast((e) => e.error);
  return el("div", { class: "note warn running" },
    el("p", { role: "status" }, `In progress: ${describe(r.plan.request)}, by ${r.actor}.`),
    el("ul", {}, (r.active || []).map((step) => el("li", {}, `${capital(step.text)}: running for ${since(step.at)}`))),
    failed && el("p", { class: "small" }, `Could not ${failed.text}: ${failed.error}`),
    !(r.plan.request.operation in verbs) && el("span", { class: "do" }, action("Cancel it…", "cancel")));
}

// adviceFor returns a problem's advice, unless a running change of primary makes it obsolete.
function adviceFor(c, p) {
  const plan = c.running?.plan;
  if (plan?.request.operation in verbs && p.member === plan.primary && /^(dead|unreachable|read-only)-primary/.test(p.code)) return `Wait for the ${plan.request.operation} that is in progress.`;
  return capital(p.advice).replace(/\.?$/, ".");
}

function showCluster(c, move) {
  const primary = c.members.find((m) => m.address === c.primary), sync = primary?.sync;
  const commits = sync?.fell_back ? "Commits no longer wait for a replica. " : sync?.required ? `Each commit waits for ${count(sync.required, "replica")}. ` : "Commits wait for no replica. ";
  const recovery = c.manager ? `Managed by ${managers[c.manager] || c.manager}.` : `Automatic recovery is ${c.recovery ? "on" : "off"}.`;
  const problem = (p) => el("li", { class: `note ${toneOf(p)}`, "data-key": `${p.code} ${p.member}` },
    el("strong", {}, `${titleOf(p.code)}${p.member ? `: ${p.member}` : ""}`),
    el("p", { class: "small" }, `${p.severity}, ${p.code}`),
    el("p", {}, `${capital(p.evidence).replace(/\.?$/, ".")} ${adviceFor(c, p)}`));
  const urgent = c.problems.filter((p) => p.severity !== "notice"), notices = c.problems.filter((p) => p.severity === "notice");
  return [
    el("section", { class: `now ${ranks[c.severity] > 1 ? toneOf(c) : "ok"}` },
      el("p", { class: "quiet" }, `${nameOf(c)} · ${products[c.kind] || c.kind || "unknown database"}`), el("h1", {}, headline(c)),
      el("p", {}, primary && !primary.failure && !primary.group && commits, recovery), showMonitor(c.monitor),
      c.running && showRunning(c.running, c.snapshot.taken),
      c.error && el("p", { class: "note bad" }, capital(c.error)),
      c.recovery && c.cool_down && el("p", { class: "note warn" }, "There is no further automatic failover until ", when(c.cool_down), ", or until you acknowledge the last one."),
      c.blocked && el("p", { class: "note warn" }, `Automatic recovery is blocked: ${c.blocked}`),
      c.downtime && el("p", { class: "note warn" }, "In downtime: ", showDowntime(c.downtime))),
    el("section", { "data-key": "problems" }, urgent.length > 0 && [el("h2", {}, `What is wrong${urgent.length > 1 ? ` (${urgent.length})` : ""}`), el("ul", { class: "alarms" }, urgent.map(problem))]),
    showTree(c, move),
    el("section", { "data-key": "notices" }, notices.length > 0 && [el("h2", {}, "Configuration notices"), el("ul", { class: "alarms" }, notices.map(problem))]),
  ];
}

const describe = (r) => [r.operation, r.member, r.to && `${r.member ? "under" : "to"} ${r.to}`].filter(Boolean).join(" ");

const showLog = (record) => el("ol", { class: "steps" }, (record.log || []).map((e) =>
  el("li", {}, capital(e.text), e.error && el("span", { class: "bad toned" }, `: ${e.error}`))));

// showHistory lists operations. The cluster is a column unless one is shown.
function showHistory(records, within) {
  const tone = (r) => ({ done: "ok", failed: "bad" })[r.outcome] || "warn";
  const row = (r) => el("tr", { "data-key": r.id, class: tone(r) }, el("td", { class: "short" }, when(r.started)), !within && cell(null, link(r.cluster)),
    cell("by", r.automatic ? `automatic${r.cause ? ` (${r.cause})` : ""}` : r.actor),
    el("td", { class: "short" }, el("span", { class: "toned" }, r.outcome), r.ended && ` after ${span((moment(r.ended) - moment(r.started)) / 1000)}`),
    cell(null, capital(describe({ ...r.plan.request, to: r.plan.target || r.plan.request.to })), r.plan.request.reason && `: ${r.plan.request.reason}`,
      r.attempts > 1 && ` (${count(r.attempts, "attempt")})`, r.left_out?.length > 0 && el("p", { class: "small" }, `Left out: ${r.left_out.join(", ")}`),
      r.error && el("p", { class: "small" }, r.error), el("details", {}, el("summary", {}, "Steps"), showLog(r))));
  return el("section", { "data-key": "history", class: "operations" }, el(within ? "h2" : "h1", {}, "Recoveries and operations"),
    records.length ? table(["Started", !within && "Cluster", "By", "Result", "Operation"].filter(Boolean), records.map(row)) : el("p", { class: "quiet" }, "None so far."));
}

function showAudit(events, within) {
  const row = (e) => el("tr", {}, el("td", { class: "short" }, when(e.at)), !within && cell(null, e.cluster && link(e.cluster)), cell("by", e.actor), cell(null, capital(e.text)));
  return el("section", { "data-key": "audit", class: "audit" }, el(within ? "h2" : "h1", {}, "Audit log"),
    events.length ? table(["Time", !within && "Cluster", "By", "Event"].filter(Boolean), events.map(row)) : el("p", { class: "quiet" }, "No events so far."));
}
