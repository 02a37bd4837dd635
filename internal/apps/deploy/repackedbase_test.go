package deploy

import (
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestRepackedBaseIsTakenOnceOrExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var bases repackedBases
		files := map[string]*os.File{}
		for _, id := range []string{"used", "abandoned"} {
			file, err := createUnlinked(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			files[id] = file
			bases.keep(id, file)
		}
		if bases.take("used") != files["used"] || bases.take("used") != nil {
			t.Error("take must return a kept file exactly once")
		}
		time.Sleep(2 * repackedBaseLifetime)
		if err := files["used"].Close(); err != nil {
			t.Errorf("the file that was taken: %v", err)
		}
		if err := files["abandoned"].Close(); !errors.Is(err, os.ErrClosed) {
			t.Errorf("closing the abandoned file: got %v, want os.ErrClosed", err)
		}
	})
}
