import { options } from 'preact'

/** Control characters other than line ends and tabs, and characters that change the direction of what follows. */
const HIDDEN = /(?![\n\t]|\r\n)[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu

const shown = (child: unknown): unknown =>
  typeof child === 'string'
    ? child.replace(HIDDEN, (one) => '\\u' + one.charCodeAt(0).toString(16).padStart(4, '0'))
    : Array.isArray(child) ? child.map(shown) : child

// In all text of all pages they appear as escapes: else a name or a body could pose as another one, or reverse the words beside it.
options.vnode = (node) => {
  if (node.props.children) {
    node.props.children = shown(node.props.children) as typeof node.props.children
  }
}
