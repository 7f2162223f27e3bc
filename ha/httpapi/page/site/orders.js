// Operator requests. Each shows its plan and its risks before anything is changed.

const words = {
  switchover: { title: (o) => `Switch over${o.to ? ` to ${o.to}` : ""}`, act: "Switch over", target: true, time: true },
  failover: { title: (o) => `Fail over${o.to ? ` to ${o.to}` : ""}`, act: "Fail over", target: true, force: "Proceed even if data may be lost" },
  pause: { title: () => "Pause automatic role changes", act: "Pause", reason: true },
  resume: { title: () => "Resume automatic role changes", act: "Resume" },
  approve: { title: () => "Approve the failover", act: "Approve" },
  cancel: { title: () => "Cancel the scheduled operation", act: "Cancel the operation" },
  restart: { title: (o) => `Restart the server of ${o.member}`, act: "Restart" },
  reinit: { title: (o) => `Discard the data of ${o.member} and copy it again`, act: "Copy again", force: "Proceed even if another member is being copied, or no other member has this data" },
  downtime: { title: (o) => `Downtime of ${o.member}`, act: "Begin", reason: true },
  "end downtime": { title: (o) => `End the downtime of ${o.member}`, act: "End it" },
  remove: { title: (o) => `Remove ${o.member} from the cluster's records`, act: "Remove", force: "Proceed even if the member may be needed" },
};

// openOrder plans a request, and executes that plan once it is confirmed. If the user has to log in
// first, it calls loggedIn and opens the dialog again with the same choices.
function openOrder(s, order, loggedIn) {
  const word = words[order.kind], path = clusterPath(s.cluster);
  let plan, stage = 0;
  const title = el("span");
  const reason = el("input", { id: "reason", autocomplete: "off", maxlength: "200", value: order.reason });
  const force = el("input", { id: "force", type: "checkbox", checked: order.force });
  const target = el("select", { id: "target" }, el("option", { value: "" }, "The best candidate"),
    s.members.filter((m) => m.name !== s.primary).map((m) => el("option", { value: m.name, selected: m.name === order.to }, candidate(m, s))));
  const timing = el("select", { id: "timing" }, el("option", { value: "" }, "Now"), el("option", { value: "later", selected: !!order.at }, "At a later time"));
  const time = el("input", { id: "time", type: "datetime-local", value: localMinute(new Date(order.at || Date.now() + 3600e3)) });
  const timeLabel = el("label", {}, `Date and time (${Intl.DateTimeFormat().resolvedOptions().timeZone})`, time);
  const lock = (locked) => [reason, force, target, timing, time].forEach((field) => { field.disabled = locked; });
  const seen = el("div", { "aria-live": "polite" });
  const go = el("button", { type: "button", class: "main", disabled: true }, word.act);
  const close = el("button", { type: "button" }, "Do nothing");
  const wanted = () => ({
    ...order, reason: reason.value.trim() || undefined, force: force.checked || undefined,
    to: target.value || undefined, at: timing.value ? new Date(time.value).toJSON() : undefined,
  });
  const askToken = () => logIn(() => { loggedIn(); openOrder(s, wanted(), loggedIn); });

  async function look() {
    const mine = ++stage;
    go.disabled = true;
    go.textContent = timing.value ? "Schedule" : word.act;
    timeLabel.hidden = !timing.value;
    title.textContent = word.title(wanted());
    if (timing.value && !(new Date(time.value) > Date.now())) return seen.replaceChildren(el("p", { class: "note warn" }, "Enter a date and time in the future."));
    if (word.reason && !reason.value.trim()) return seen.replaceChildren(el("p", { class: "quiet" }, "Enter a reason, so that other operators know why."));
    try {
      const next = await send(`${path}/plans`, wanted());
      if (mine !== stage) return;
      plan = next;
      go.disabled = !!plan.refused;
      go.className = plan.risk ? "danger" : "main";
      seen.replaceChildren(...planned(plan));
    } catch (err) {
      if (mine !== stage) return;
      if (err.status === 401) return askToken();
      seen.replaceChildren(refusal(err));
    }
  }

  async function carryOut() {
    const mine = ++stage;
    go.disabled = true;
    lock(true);
    close.textContent = "Close";
    seen.replaceChildren(el("p", { role: "status" }, "In progress…"));
    try {
      const to = ["switchover", "failover"].includes(order.kind) ? plan.target : wanted().to; // the member that the user has confirmed
      let result = await send(`${path}/orders`, { ...wanted(), to, state: plan.state });
      while (!result.done && result.id && dialog.open) result = await ask(`${path}/orders/${encodeURIComponent(result.id)}`);
      if (mine !== stage) return;
      const primary = ["switchover", "failover", "approve"].includes(order.kind) && result.answer?.primary;
      seen.replaceChildren(el("p", { class: "note ok", role: "status" }, timing.value ? ["Scheduled for ", when(wanted().at), "."] : primary ? `Done: ${primary} is the primary.` : "Done."));
      go.hidden = true;
      close.focus();
    } catch (err) {
      if (mine !== stage) return;
      if (err.status === 401) return askToken();
      seen.replaceChildren(refusal(err));
      lock(false);
      if (err.code === "stale") look();
    }
  }

  let typing;
  reason.addEventListener("input", () => { clearTimeout(typing); typing = setTimeout(look, 250); });
  for (const field of [force, target, timing, time]) field.addEventListener("input", look);
  go.addEventListener("click", carryOut);
  close.addEventListener("click", () => dialog.close());
  show(title, [
    word.target && el("div", { class: "choices" }, el("label", {}, "New primary", target), word.time && [el("label", {}, "When", timing), timeLabel]),
    el("label", {}, word.reason ? "Reason (required)" : "Reason", reason),
    word.force && el("label", { class: "check" }, force, word.force),
    seen, el("div", { class: "row" }, close, go)]);
  look();
}

// candidate describes a member in the list of possible new primaries.
function candidate(m, s) {
  const notes = m.against ? [describe(m.against)] : [isSynchronous(m, s) && "synchronous", `lag ${volume(replayLag(m))}`];
  return `${m.name} (${notes.filter(Boolean).join(", ")})`;
}

// localMinute formats a date as the value of a datetime-local field.
const localMinute = (date) => new Date(date - date.getTimezoneOffset() * 60e3).toISOString().slice(0, 16);

function planned(plan) {
  return [
    plan.refused && el("p", { class: "note bad" }, `Not possible now: ${plan.refused}`),
    !plan.refused && plan.steps?.length > 0 && el("ol", {}, plan.steps.map((s) => el("li", {}, s))),
    plan.risk && el("p", { class: "note warn" }, `Risk: ${plan.risk}`),
    plan.verdicts?.length > 0 && el("details", {}, el("summary", {}, "Assessment of each member"),
      el("ul", {}, plan.verdicts.map((v) => el("li", {}, `${v.member}: ${plan.refused && v.reason === "eligible, another is better" ? `a candidate with WAL up to ${v.lsn}` : describe(v.reason)}${v.why ? ` (${v.why})` : ""}`)))),
  ].filter(Boolean);
}
