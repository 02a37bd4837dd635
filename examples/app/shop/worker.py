"""A background worker. It accepts SIGTERM only between batches, so a deploy never interrupts one."""

import signal

signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
print("ready")
batch = 0
while not signal.sigtimedwait([signal.SIGTERM], 5):
    batch += 1
    print(f"finished batch {batch}")
