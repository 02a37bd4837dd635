package archive

import (
	"archive/tar"
	"context"
	"os"

	"github.com/supvisors/supvisors/internal/lib/git"
)

// ReadCommit returns the commit whose hash git archive has written into the comment of an archive. It returns the zero
// value for any other file, including a damaged one.
func ReadCommit(ctx context.Context, archive *os.File) git.Commit {
	return git.NewCommit(readComment(ctx, archive), "", false)
}

func readComment(ctx context.Context, archive *os.File) string {
	if isZip(archive) {
		r, err := openZip(archive)
		if err != nil {
			return ""
		}
		return r.Comment
	}
	plain, err := decompress(ctx, archive)
	if err != nil {
		return ""
	}
	defer plain.Close()
	first, err := tar.NewReader(plain).Next()
	if err != nil || first.Typeflag != tar.TypeXGlobalHeader {
		return ""
	}
	return first.PAXRecords["comment"]
}
