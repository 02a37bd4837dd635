package agent

import (
	"bytes"
	"net/http"
	"net/url"
	"strconv"

	"github.com/supvisors/supvisors/rest/internal/dispatch"
	"github.com/supvisors/supvisors/rest/internal/respond"
)

// eventSelection returns the request's query without the API key.
func (c *call) eventSelection() (url.Values, error) {
	query, err := url.ParseQuery(c.r.URL.RawQuery)
	if err != nil {
		// The parse error is omitted, because it may contain the key.
		return nil, &BadSelection{Text: "the query cannot be read"}
	}
	query.Del(dispatch.KeyParam)
	return query, nil
}

func newEvents(c *call) error { return c.sendEvents(false) }

func allEvents(c *call) error { return c.sendEvents(true) }

// chunkSize is the number of bytes of a long response that are buffered before they are sent.
const chunkSize = 64 << 10

// sendEvents responds with the selected event log entries. A short response has a Content-Length. A long
// response is streamed, and the connection is aborted if reading the log fails midway.
func (c *call) sendEvents(all bool) error {
	selection, err := c.eventSelection()
	if err != nil {
		return err
	}
	selected, err := c.agent.Events(c.r.Context(), selection, all)
	if err != nil {
		return err
	}
	var b bytes.Buffer
	b.WriteByte('[')
	streaming, separator := false, ""
	for event, err := range selected {
		if err != nil && streaming {
			c.cfg.Log.Warn("cannot read all events, so the response is aborted", "error", err)
			panic(http.ErrAbortHandler) // The client must not mistake a partial list for a complete list.
		}
		if err != nil {
			return err
		}
		b.WriteString(separator)
		b.Write(respond.Compact(event))
		separator = ","
		if b.Len() < chunkSize {
			continue
		}
		if !streaming {
			streaming = true
			c.w.Header().Set("Content-Type", respond.JSON)
			c.w.WriteHeader(http.StatusOK)
		}
		if err := respond.Write(c.w, b.Bytes()); err != nil {
			return nil // The client has disconnected.
		}
		b.Reset()
	}
	b.WriteByte(']')
	if streaming {
		respond.Write(c.w, b.Bytes()) // A write error only means that the client disconnected.
		return nil
	}
	respond.Send(c.w, http.StatusOK, respond.JSON, b.Bytes())
	return nil
}

func deleteEvents(c *call) error {
	selection, err := c.eventSelection()
	if err != nil {
		return err
	}
	n, err := c.agent.DeleteEvents(c.r.Context(), selection)
	return c.sendRemovedCount(n, err)
}

func pruneEvents(c *call) error {
	n, err := c.agent.PruneEvents(c.r.Context())
	return c.sendRemovedCount(n, err)
}

// sendRemovedCount responds with the number of removed events as a JSON string, or with status 204 if there
// were none.
func (c *call) sendRemovedCount(n int, err error) error {
	switch {
	case err != nil:
		return err
	case n == 0:
		return c.writeNoContent()
	}
	return c.writeJSON(http.StatusOK, strconv.Itoa(n))
}
