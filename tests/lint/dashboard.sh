#!/bin/sh
# dashboard.sh: the dashboard never makes markup or code of text, and loads nothing from elsewhere.
cd "$(dirname "$0")/../../client/gateway/dashboard/files" || exit 2
markup='(inner|outer|insertAdjacent|set|parse)HTML|document\.write|DOMParser|srcdoc|ContextualFragment'
code='\beval\(|new Function'
outside='(src=|href=|from |import\(|url\()["'\'']?(https?:)?//|@import'
hits=$(grep -nE "$markup|$code|$outside" ./*; grep -n createElement ./* | grep -v '^\./dom\.js:')
[ -z "$hits" ] || { printf 'use dom.js and files of this folder instead:\n%s\n' "$hits" >&2; exit 1; }
