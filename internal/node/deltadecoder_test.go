package node

import (
	"encoding/json"
	"fmt"
	"reflect"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
)

func TestEqualModesAreDecodedOnce(t *testing.T) {
	const peers, terms = 30, 200
	modes := cluster.Modes{Instances: map[string]cluster.InstanceState{}}
	for i := range peers {
		modes.Instances[fmt.Sprint("node", i)] = cluster.InstanceRunning
	}
	var d deltaDecoder
	decoded := map[*cluster.Modes]bool{}
	for range terms {
		modes.Term++
		data, err := json.Marshal(cluster.Delta{Modes: &modes})
		if err != nil {
			t.Fatal(err)
		}
		for range peers {
			got, err := d.decode(data)
			if err != nil || !reflect.DeepEqual(got.Modes, &modes) {
				t.Fatalf("decode(%s) = %+v, %v", data, got.Modes, err)
			}
			decoded[got.Modes] = true
		}
	}
	if len(decoded) != terms {
		t.Errorf("%d messages were decoded, want %d", len(decoded), terms)
	}
	size := 0
	for message := range d.cache {
		size += len(message)
	}
	if size > maxCachedBytes {
		t.Errorf("the cache holds %d bytes, want at most %d", size, maxCachedBytes)
	}
}
