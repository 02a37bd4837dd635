package node

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/supvisors/supvisors/internal/cluster"
)

func TestRecordWriterWaitsForTheLastVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w recordWriter
		var written []string
		disk := make(chan struct{})
		save := func(stored cluster.StoredRecords) {
			<-disk
			written = append(written, stored.Peers...)
		}
		for _, version := range []string{"first", "skipped", "last"} {
			w.put(cluster.StoredRecords{Peers: []string{version}}, save)
			synctest.Wait()
		}
		result := make(chan error, 1)
		go func() { result <- w.wait(t.Context()) }()
		disk <- struct{}{}
		synctest.Wait()
		if len(result) > 0 {
			t.Fatal("wait has returned before the last write")
		}
		disk <- struct{}{}
		if err := <-result; err != nil || !slices.Equal(written, []string{"first", "last"}) {
			t.Errorf("got the writes %q and the error %v, want the first and the last", written, err)
		}
	})
}
