package logjson

import (
	"encoding/json"
	"math/rand/v2"
	"testing"
)

const (
	storedLine = `{"time":"2027-01-04T01:29:47.559744Z","node":"n1","name":"a:web","stream":"stdout","pid":21,"text":"GET /"}`
	sentLine   = `{"time": "", "node": "nœud", "name": "web", "stream": "stderr", "pid": 0, "text": "\"a\", \u001b\\ \ud83d\ude00}"}` + "\n"
)

// compareWithJSON reports whether d accepts the data, and checks that encoding/json then gives the same result.
func compareWithJSON(t *testing.T, d *Decoder, data string) bool {
	got, ok := d.Decode([]byte(data))
	if !ok {
		return false
	}
	var want Line
	if err := json.Unmarshal([]byte(data), &want); err != nil || got != want {
		t.Fatalf("%q: got %+v, but encoding/json returns %+v and %v", data, got, want, err)
	}
	return true
}

func TestDecoderAgreesWithJSON(t *testing.T) {
	var d Decoder
	for _, data := range []string{storedLine, sentLine} {
		if !compareWithJSON(t, &d, data) {
			t.Errorf("%q is refused", data)
		}
	}
	random := rand.New(rand.NewPCG(1, 2))
	insertions := []string{"", " ", `"`, `\`, ",", "}", "0", "7", "-", "+", "e", "\n", "\xff", `\ud800`, `","text":"`, `","count":"`}
	accepted := 0
	for range 20_000 {
		data := []string{storedLine, sentLine}[random.IntN(2)]
		for range 1 + random.IntN(2) {
			at := random.IntN(len(data) + 1)
			data = data[:at] + insertions[random.IntN(len(insertions))] + data[min(at+random.IntN(3), len(data)):]
		}
		if compareWithJSON(t, &d, data) {
			accepted++
		}
	}
	if accepted < 1000 {
		t.Errorf("only %d changed lines were accepted", accepted)
	}
	for end := range len(storedLine) {
		compareWithJSON(t, &d, storedLine[:end]+"}")
	}
}

func FuzzDecoder(f *testing.F) {
	f.Add(storedLine, sentLine)
	f.Fuzz(func(t *testing.T, first, second string) {
		var d Decoder
		compareWithJSON(t, &d, first)
		compareWithJSON(t, &d, second)
	})
}

func TestDecoderReusesRepeatedStrings(t *testing.T) {
	var d Decoder
	data := []byte(sentLine)
	if n := testing.AllocsPerRun(100, func() { d.Decode(data) }); n > 0 {
		t.Errorf("a repeated line needs %v allocations", n)
	}
}
