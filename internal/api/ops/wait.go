package ops

// WaitMethod waits until everything that should run is running and healthy. Otherwise it fails with BUSY, and the text
// of that fault has one line for each thing that is missing.
const WaitMethod = "ops.wait"

// MaxWaitSeconds limits one call of WaitMethod, so that no proxy takes the connection for dead. A client that waits
// longer repeats the call.
const MaxWaitSeconds = 20
