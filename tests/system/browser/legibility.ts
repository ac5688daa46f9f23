/** Accessibility checks of the status page, as scripts that run in the browser. */

/** A script that lists the texts with a contrast ratio below 4.5:1. Source: WCAG 2.2, 1.4.3. */
export const FIND_LOW_CONTRAST_SCRIPT = `(() => {
  const numbers = (colour) => colour.match(/[\\d.]+/g).map(Number);
  const light = ([red, green, blue]) => {
    const part = (value) => value <= 10 ? value / 3294 : ((value / 255 + 0.055) / 1.055) ** 2.4;
    return 0.2126 * part(red) + 0.7152 * part(green) + 0.0722 * part(blue);
  };
  const groundOf = (element) => {
    for (let at = element; at !== null; at = at.parentElement) {
      // In SVG, the background of a text is the preceding shape.
      const shape = at.tagName === "text" && at.previousElementSibling;
      const colour = numbers(shape ? getComputedStyle(shape).fill : getComputedStyle(at).backgroundColor);
      if (colour[3] !== 0) return colour;
    }
    return [255, 255, 255];
  };
  const texts = [...document.querySelectorAll("body *")].filter((element) =>
    !["SCRIPT", "NOSCRIPT"].includes(element.tagName) && element.checkVisibility() &&
    [...element.childNodes].some(({ nodeType, data }) => nodeType === 3 && data.trim() !== "")
  );
  if (texts.length < 20) return ["too few texts were found"];
  return texts.flatMap((element) => {
    const style = getComputedStyle(element);
    const colour = numbers(element.tagName === "text" ? style.fill : style.color);
    const [dark, bright] = [light(colour), light(groundOf(element))].sort((one, other) => one - other);
    const contrast = (bright + 0.05) / (dark + 0.05);
    return contrast < 4.5 ? [element.textContent + ": " + contrast.toFixed(1)] : [];
  });
})()`;

/**
 * A script that lists images and controls without an accessible name, duplicate IDs, and a missing
 * h1, main element or language.
 */
export const FIND_UNLABELLED_CONTROLS_SCRIPT = `(() => {
  const named = (element) =>
    element.getAttribute("aria-label") || element.getAttribute("aria-hidden") === "true" ||
    element.closest("[aria-label]") || element.textContent.trim();
  const nameless = [...document.querySelectorAll("a, button, summary, svg, input")]
    .filter((element) => !named(element)).map(({ outerHTML }) => outerHTML.slice(0, 80));
  const ids = [...document.querySelectorAll("[id]")].map(({ id }) => id);
  const twice = ids.filter((id, index) => ids.indexOf(id) !== index);
  const count = (selector) => document.querySelectorAll(selector).length;
  const wrong = count("h1") === 1 && count("main") === 1 && document.documentElement.lang === "en"
    ? [] : ["one main, one h1, and a language are needed"];
  return [...nameless, ...twice, ...wrong];
})()`;
