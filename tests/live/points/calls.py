"""Changes files by the less common system calls, and checks the results. Then it becomes the command in its arguments."""

import ctypes
import os
import platform
import struct
import sys

LIBC = ctypes.CDLL(None, use_errno=True)
IO_SETUP, IO_SUBMIT, IO_GETEVENTS = (206, 209, 208) if platform.machine() == "x86_64" else (0, 2, 4)
OPENAT2, AT_FDCWD = 437, -100


def call(*arguments):
    result = LIBC.syscall(*(ctypes.c_long(one) if isinstance(one, int) else one for one in arguments))
    assert result >= 0, os.strerror(ctypes.get_errno())
    return result


def create(name):
    return os.open(name, os.O_CREAT | os.O_RDWR)


def submit(file, *operations):
    context, text = ctypes.c_ulong(), ctypes.create_string_buffer(b"x")
    call(IO_SETUP, 8, ctypes.byref(context))
    blocks = []
    for operation in operations:
        buffer = (ctypes.addressof(text), 1) if operation == 1 else (0, 0)
        blocks.append(ctypes.create_string_buffer(struct.pack("16xHhIQQ24x", operation, 0, file, *buffer)))
    count = len(blocks)
    call(IO_SUBMIT, context, count, (ctypes.c_void_p * count)(*map(ctypes.addressof, blocks)))
    call(IO_GETEVENTS, context, count, count, ctypes.create_string_buffer(32 * count), 0)


os.chdir(sys.argv[1])
if not os.path.exists("opened"):
    source = call(OPENAT2, AT_FDCWD, b"opened", struct.pack("QQQ", os.O_CREAT | os.O_RDWR, 0o600, 0), 24)
    os.write(source, b"x")
    os.sendfile(create("sent"), source, 0, 1)
    os.copy_file_range(source, create("copied"), 1, 0)
    pipe = os.pipe()
    os.write(pipe[1], b"x")
    os.splice(pipe[0], create("spliced"), 1)
    submit(create("submitted"), 1, 3)
    os.symlink("opened", "pointer")
    os.symlink(os.getcwd(), "../door")
    os.mkdir("../door/behind")

    directory = os.open(".", os.O_RDONLY)
    draft = os.open(".", os.O_TMPFILE | os.O_WRONLY, 0o600)
    os.write(draft, b"x")
    os.fsync(draft)
    os.link(f"/proc/self/fd/{draft}", "published", dst_dir_fd=directory)
    assert os.stat("published").st_nlink == 1
    for name in ["sent", "copied", "spliced", "submitted", "pointer", "published"]:
        with open(name) as file:
            assert file.read() == "x", name
os.execv(sys.executable, [sys.executable, *sys.argv[2:]])
