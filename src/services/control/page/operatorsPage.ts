/**
 * Renders the operators' page, which shows a whole region at a glance.
 *
 * Invariants: the page is a single response, contacts only the process that served it, and runs no
 * script but its own.
 */
import { hash } from 'node:crypto';
import type { Page } from '../../region/httpServer.ts';
import { availabilitySection } from './availabilitySection.ts';
import { Markup, markup } from './markup.ts';
import type { Overview } from './overview.ts';
import { pageScript } from './pageScript.ts';
import { pageStyle } from './pageStyle.ts';
import { summarySection, verdictOf } from './summarySection.ts';
import { tablesSection } from './tablesSection.ts';
import { zonesSection } from './zonesSection.ts';

const cspHash = (text: string): string => `'sha256-${hash('sha256', text, 'base64')}'`;

const contentSecurityPolicy = [
  "default-src 'none'",
  `script-src ${cspHash(pageScript)}`,
  `style-src ${cspHash(pageStyle)}`,
  "connect-src 'self'",
  'img-src data:',
  "base-uri 'none'",
].join('; ');

/** The logo: three dots for three replicas. */
const logo = markup`<circle cx="12" cy="6" r="4.6"/><circle cx="5.5" cy="17.3" r="4.6"/><circle cx="18.5" cy="17.3" r="4.6"/>`;
const iconColours = { good: '#4cb782', warn: '#f2ac2e', bad: '#e5484d', quiet: '#939cab' };

/** The favicon, whose colour shows the region's health in the browser tab. */
function faviconUrl(tone: keyof typeof iconColours): string {
  const icon = markup`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 24 24" fill="${iconColours[tone]}">${logo}</svg>`;
  return `data:image/svg+xml,${encodeURIComponent(icon.text)}`;
}

export function operatorsPage(overview: Overview): Page {
  const { region, availability } = overview;
  const verdict = verdictOf(overview);
  const time = `${new Date(availability.nowMs).toISOString().slice(11, 19)} UTC`;
  const page = markup`<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
<title>${verdict.text} · ${region} · triad</title><link rel="icon" href="${faviconUrl(verdict.tone)}">
<style>${new Markup(pageStyle)}</style>${new Markup(`<script>${pageScript}</script>`)}</head>
<body><nav><div><svg viewBox="0 0 24 24" aria-hidden="true">${logo}</svg><b>triad</b><span class="region">${region}</span>
<span class="clock"><i class="dot good"></i>${time}</span></div>
<p class="connection-lost" role="alert">The control plane is unreachable. Last updated at ${time}.</p></nav>
<main>${summarySection(overview)}${availabilitySection(availability)}${zonesSection(overview)}${tablesSection(overview)}</main>
<footer>Availability is the share of requests that did not fail; throttling and client errors do not count as failures.
Also available as <a href="overview">JSON</a>.</footer></body></html>`;
  return { type: 'text/html; charset=utf-8', body: page.text, contentSecurityPolicy };
}
