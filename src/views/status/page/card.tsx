/** The frames of the page's sections. */
import type { Child } from "hono/jsx";

interface FoldProps {
  readonly id: string;
  readonly summary: Child;
  readonly children: Child;
}

/**
 * Content that the reader can expand. The HTML has it expanded and live.js collapses it, because a
 * page without JavaScript reloads periodically and would keep closing it.
 */
export const Fold = ({ id, summary, children }: FoldProps) => (
  <details id={id} open>
    <summary>{summary}</summary>
    {children}
  </details>
);

interface CardProps {
  readonly id: string;
  readonly title: string;
  /** Explains the content. */
  readonly legend: string;
  /** If the card has nothing to report, the phrase that stands for its folded content. */
  readonly quiet: string | null;
  readonly children: Child;
}

export const Card = ({ id, title, legend, quiet, children }: CardProps) =>
  quiet === null
    ? (
      <section id={id}>
        <h2>
          {title} <small>{legend}</small>
        </h2>
        {children}
      </section>
    )
    : (
      <Fold
        id={id}
        summary={
          <>
            {title} <small>{quiet}</small>
          </>
        }
      >
        <p>
          <small>{legend}</small>
        </p>
        {children}
      </Fold>
    );
