// Operator requests. Each shows its plan and its risks before anything is changed.

const words = {
  switchover: { title: (o) => `Switch over${o.to ? ` to ${o.to}` : ""}`, act: "Switch over" },
  failover: { title: (o) => `Fail over${o.to ? ` to ${o.to}` : ""}`, act: "Fail over", force: "Proceed even if data may be lost" },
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

// openOrder plans a request, and executes that plan once it is confirmed.
function openOrder(cluster, order) {
  const word = words[order.kind], path = clusterPath(cluster);
  let plan, stage = 0;
  const reason = el("input", { id: "reason", autocomplete: "off", maxlength: "200" });
  const force = el("input", { id: "force", type: "checkbox" });
  const seen = el("div", { "aria-live": "polite" });
  const go = el("button", { type: "button", class: "main", disabled: true }, word.act);
  const close = el("button", { type: "button" }, "Do nothing");
  const wanted = () => ({ ...order, reason: reason.value.trim() || undefined, force: order.force || force.checked || undefined });

  async function look() {
    const mine = ++stage;
    go.disabled = true;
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
      if (err.status === 401) return logIn(() => openOrder(cluster, order));
      seen.replaceChildren(refusal(err));
    }
  }

  async function carryOut() {
    const mine = ++stage;
    go.disabled = reason.disabled = force.disabled = true;
    close.textContent = "Close";
    seen.replaceChildren(el("p", { role: "status" }, "Under way…"));
    try {
      let result = await send(`${path}/orders`, { ...wanted(), state: plan.state });
      while (!result.done && result.id && dialog.open) result = await ask(`${path}/orders/${encodeURIComponent(result.id)}`);
      if (mine !== stage) return;
      const primary = ["switchover", "failover", "approve"].includes(order.kind) && result.answer?.primary;
      seen.replaceChildren(el("p", { class: "note ok", role: "status" }, primary ? `Done: ${primary} is the primary.` : "Done."));
      go.hidden = true;
      close.focus();
    } catch (err) {
      if (mine !== stage) return;
      if (err.status === 401) return logIn(() => openOrder(cluster, order));
      seen.replaceChildren(refusal(err));
      reason.disabled = force.disabled = false;
      if (err.code === "stale") look();
    }
  }

  let typing;
  reason.addEventListener("input", () => { clearTimeout(typing); typing = setTimeout(look, 250); });
  force.addEventListener("change", look);
  go.addEventListener("click", carryOut);
  close.addEventListener("click", () => dialog.close());
  show(word.title(order), [
    el("label", {}, word.reason ? "Why (required)" : "Why", reason),
    word.force && el("label", { class: "check" }, force, word.force),
    seen, el("div", { class: "row" }, close, go)]);
  look();
}

function planned(plan) {
  return [
    plan.refused && el("p", { class: "note bad" }, `Not possible now: ${plan.refused}`),
    !plan.refused && plan.steps?.length > 0 && el("ol", {}, plan.steps.map((s) => el("li", {}, s))),
    plan.risk && el("p", { class: "note warn" }, `Risk: ${plan.risk}`),
    plan.verdicts?.length > 0 && el("details", {}, el("summary", {}, "Assessment of each member"),
      el("ul", {}, plan.verdicts.map((v) => el("li", {}, `${v.member}: ${v.reason}${v.why ? ` (${v.why})` : ""}`)))),
  ].filter(Boolean);
}
