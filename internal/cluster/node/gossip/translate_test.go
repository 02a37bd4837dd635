package gossip

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
)

// countingTranslator replaces all data with the number of its earlier calls.
type countingTranslator struct{ calls int }

func (c *countingTranslator) TranslateSnapshot(data json.RawMessage) (json.RawMessage, error) {
	return c.TranslateEntry(data)
}

func (c *countingTranslator) TranslateEntry(json.RawMessage) (json.RawMessage, error) {
	c.calls++
	return fmt.Append(nil, c.calls-1), nil
}

func TestOnlyOlderPeerGetsTranslation(t *testing.T) {
	streamBubble(t, nil, func(t *testing.T, s *streamTest) {
		s.node.log.NewTranslator = func() Translator { return new(countingTranslator) }
		s.node.publish(t)
		s.follow(s.trust(), "A", 1)
		s.expect("up A", "entry A 1")

		req, _ := http.NewRequest(http.MethodGet, "http://"+testName(1)+eventsPath+"?epoch=A&from=1&run=old", nil)
		s.trust().Sign(req, testName(1), nil)
		cfg := Config{Dial: s.net.dialer(testAddr(2).Addr())}
		resp, err := cfg.newClient(testName(1)).Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		lines := bufio.NewScanner(resp.Body)
		for _, want := range []string{`{"snapshot":true,"seq":1,"data":0}`, `{"seq":2,"data":1}`} {
			if !lines.Scan() || lines.Text() != want {
				t.Fatalf("the older peer reads %q, want %q", lines.Text(), want)
			}
			s.node.publish(t)
		}
	})
}
