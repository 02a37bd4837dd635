package appdir

import (
	"bytes"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/archive"
)

// This file recognizes the logs and caches that an app writes beside its code. No pattern can name them, because an
// upload or a database may have a file with the same name. Those files lie in folders of their own.

// codeExtensions lists the extensions of source files in the stacks that init knows.
var codeExtensions = strings.Fields(".py .rb .php .go .js .mjs .cjs .jsx .ts .tsx")

var (
	// logName matches worker.log, worker.log.1 and log.txt. It does not match the numbered write-ahead logs of LevelDB
	// and RocksDB.
	logName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(\D.*\.log([.-][\d-]+)?|logs?\.txt)$`) })
	// cacheName matches cache.json, api_cache.pickle and routes.cache.
	cacheName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(^|[-_.])cache(\.\w+)?$`) })
)

// findCodeFolders returns the top folder of an archive, and the folders with a source file. An index.php does not count,
// because it often only hides the list of some uploads.
func findCodeFolders(index archive.Index) map[string]bool {
	folders := map[string]bool{".": true}
	for name := range index.Files() {
		if isSourceFile(name) && path.Base(name) != "index.php" && !isBelow(dataFolderNames, name) {
			folders[path.Dir(name)] = true
		}
	}
	return folders
}

func isSourceFile(name string) bool { return slices.Contains(codeExtensions, path.Ext(name)) }

// isBelow reports whether a parent of a file has one of the given names.
func isBelow(folders []string, file string) bool {
	return slices.ContainsFunc(strings.Split(path.Dir(file), "/"), func(part string) bool {
		return slices.Contains(folders, part)
	})
}

// looksDisposable reports whether a file of a version is a log or a cache beside the code, which no negated pattern takes
// back. Such a file causes no refusal. The removal of the version still sets it aside, because this is only a guess.
func (at *site) looksDisposable(e entry) bool {
	isLog := logName().MatchString(e.base) && e.isText()
	isCache := cacheName().MatchString(e.base) && !isSourceFile(e.base) && !isLikeUpload(e.base)
	return (isLog || isCache) && at.disposal.inside.Match(e.name, false) && at.codeFolders()[path.Dir(e.name)]
}

// isText reports whether the beginning of a file has no zero byte.
func (e entry) isText() bool {
	fd, err := e.open()
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	head := make([]byte, 512)
	n, err := unix.Pread(fd, head, 0)
	return err == nil && !bytes.Contains(head[:n], []byte{0})
}
