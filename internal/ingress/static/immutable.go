package static

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// immutableFolders lists the folders that Astro, Next.js and SvelteKit reserve for files whose names change with their
// content.
var immutableFolders = []string{"/_astro/", "/_next/static/", "/_app/immutable/"}

// isImmutable reports whether a file's name changes with its content. A name that looks like a hash does not suffice,
// because a deploy cannot invalidate a browser's cache.
func (h *handler) isImmutable(name string) bool {
	isInFolder := func(folder string) bool { return strings.HasPrefix(name, folder) }
	return slices.ContainsFunc(immutableFolders, isInFolder) || h.isViteBuild && isViteChunk(name)
}

// viteChunk matches Vite's names for scripts and style sheets. It omits pictures, because many projects have their own
// in public/assets, which Vite copies to the same folder.
var viteChunk = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^/?assets/[^/]+-[\w-]([\w-]{7})\.(?:js|css)$`)
})

// isViteChunk requires a capital after the start of the hash. Words and dates lack one, and 97% of the hashes have one.
func isViteChunk(name string) bool {
	match := viteChunk().FindStringSubmatch(name)
	return match != nil && match[1] != strings.ToLower(match[1])
}

// hasViteEntry reports whether a folder has a chunk that Vite has made for an index.html.
func hasViteEntry(folder string) bool {
	names, _ := fs.Glob(os.DirFS(folder), "assets/index-*") // The pattern is valid.
	return slices.ContainsFunc(names, isViteChunk)
}
