// SPDX-License-Identifier: Apache-2.0
// Updates the page in place. Nodes that did not change are left alone, so that a refresh keeps the
// focus, the selection, scroll positions and expanded sections.

/** Makes a container's children equal to the given ones. Give list items a data-key to identify them. */
export function updateChildren(container, children) {
  const restoreFocus = container.contains(document.activeElement) ? rememberFocus() : undefined;
  const fragment = document.createDocumentFragment();
  fragment.append(...children.filter(Boolean));
  patchChildren(container, fragment);
  restoreFocus?.();
}

/**
 * Returns a function that focuses the element that has the focus now. If that element is gone, the
 * focus goes to what contained it, and never to another button.
 */
export function rememberFocus() {
  const ancestors = [];
  for (let node = document.activeElement; node; node = node.parentElement) {
    ancestors.push(node);
  }
  return () => {
    const survivor = ancestors.find((node) => node.isConnected);
    const target =
      survivor === ancestors[0] && !survivor.disabled
        ? survivor
        : (survivor.closest("[data-cluster]")?.querySelector("a") ?? survivor.closest("[tabindex]"));
    if (target !== document.activeElement) {
      target?.focus({ preventScroll: true });
    }
  };
}

const identity = (node) => `${node.nodeName} ${node.dataset?.key ?? node.dataset?.action ?? node.classList?.[0]}`;

function patchChildren(parent, source) {
  const unused = new Map();
  for (const node of parent.childNodes) {
    const key = identity(node);
    unused.has(key) ? unused.get(key).push(node) : unused.set(key, [node]);
  }
  const children = [...source.childNodes].map((next) => {
    const current = unused.get(identity(next))?.shift();
    return current ? patch(current, next) : next;
  });
  unused.forEach((nodes) => nodes.forEach((node) => node.remove()));
  let cursor = parent.firstChild;
  for (const node of children) {
    if (node === cursor) {
      cursor = cursor.nextSibling;
    } else {
      parent.insertBefore(node, cursor);
    }
  }
}

function patch(current, next) {
  if (current.nodeType === Node.TEXT_NODE) {
    if (current.data !== next.data) {
      current.data = next.data;
    }
    return current;
  }
  for (const name of current.getAttributeNames()) {
    if (!next.hasAttribute(name) && name !== "open") {
      current.removeAttribute(name);
    }
  }
  for (const { name, value } of next.attributes) {
    if (name === "style") {
      current.style.cssText = value; // The Content-Security-Policy forbids setting the attribute.
    } else if (current.getAttribute(name) !== value) {
      current.setAttribute(name, value);
    }
  }
  current.onclick = next.onclick;
  patchChildren(current, next);
  return current;
}
