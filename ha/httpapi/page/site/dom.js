"use strict";

// el creates an element. Text is never parsed as HTML. Styles are set as properties, because the
// content security policy forbids style attributes.
function el(tag, props, ...children) {
  const node = tag === "svg" || tag === "path" ? document.createElementNS("http://www.w3.org/2000/svg", tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(props || {})) {
    if (value === undefined || value === null || value === false) continue;
    if (name === "style") Object.assign(node.style, value);
    else node.setAttribute(name, value === true ? "" : value);
  }
  for (const child of children.flat(Infinity)) {
    if (child !== undefined && child !== null && child !== false) node.append(child);
  }
  return node;
}

// update makes a node's children match those of another node. It reuses existing elements, so that
// the focus, an open menu and a selection survive a refresh.
function update(old, fresh) {
  const had = [...old.childNodes], wanted = [...fresh.childNodes];
  wanted.forEach((want, i) => {
    const have = had[i];
    if (!have) old.append(want);
    else if (have.nodeName !== want.nodeName || keyOf(have) !== keyOf(want)) have.replaceWith(want);
    else if (have.nodeType === Node.TEXT_NODE) {
      if (have.data !== want.data) have.data = want.data;
    } else {
      for (const { name } of [...have.attributes]) {
        if (name !== "open" && name !== "style" && !want.hasAttribute(name)) have.removeAttribute(name);
      }
      for (const { name, value } of want.attributes) {
        if (name !== "style" && have.getAttribute(name) !== value) have.setAttribute(name, value);
      }
      if (have.style.cssText !== want.style.cssText) have.style.cssText = want.style.cssText;
      update(have, want);
    }
  });
  had.slice(wanted.length).forEach((node) => node.remove());
}

const keyOf = (node) => node.dataset?.key;

// span formats a duration that is given in seconds.
function span(seconds) {
  if (seconds < 10) return `${Math.round(seconds * 100) / 100} s`;
  if (seconds < 90) return `${Math.round(seconds)} s`;
  if (seconds < 90 * 60) return `${Math.round(seconds / 60)} min`;
  if (seconds < 36 * 3600) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
}

// moment parses a time from the API: Unix nanoseconds or RFC 3339.
const moment = (value) => new Date(typeof value === "number" ? value / 1e6 : value);

function when(value) {
  const date = moment(value);
  const today = date.toDateString() === new Date().toDateString();
  return el("time", { datetime: date.toISOString(), title: date.toString() }, today ? date.toLocaleTimeString() : date.toLocaleString());
}

const ago = (value) => span(Math.max(0, Math.round((Date.now() - moment(value)) / 1000)));
