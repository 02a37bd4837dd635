"""The nightly job."""

import shutil

print(f"{shutil.disk_usage('.').free // 2**20} MiB of the shop's disk are free")
