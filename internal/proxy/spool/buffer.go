package spool

import (
	"io"
	"os"
	"sync"
)

const (
	blockSize    = 32 << 10
	memoryBlocks = 2       // of one Buffer
	lookEvery    = 1 << 20 // bytes by which a response's file grows between two looks at the disk
)

var memoryPool = sync.Pool{New: func() any { return new([blockSize]byte) }}

// A block is a piece of memory, or else of the Buffer's file.
type block struct {
	memory *[blockSize]byte
	offset int64
}

// A Buffer is a queue of bytes. Its methods never wait for data or room, and any goroutine may call them.
//
// Blocks that Read has emptied are used again. So a full Buffer takes more as soon as some is read, and the server of a
// large download is never kept waiting until the whole file has been sent.
type Buffer struct {
	store    *Store
	response bool

	mu       sync.Mutex // guards the fields below
	blocks   []block
	start    int64 // of the first byte, in blocks[0]
	size     int64
	inMemory int // blocks
	file     *os.File
	fileSize int64
	spare    []int64 // offsets of empty blocks in the file
	closed   bool
}

// Len returns the number of bytes in b.
func (b *Buffer) Len() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.size
}

// Write appends as much of p as there is room for. It may be called again after an error.
func (b *Buffer) Write(p []byte) (written int, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.closed {
		return 0, os.ErrClosed
	}

	for written < len(p) && err == nil {
		end := b.start + b.size
		if end == int64(len(b.blocks))*blockSize {
			if err := b.grow(); err != nil {
				return written, err
			}
		}

		last := b.blocks[end/blockSize]
		at := end % blockSize
		part := p[written:min(len(p), written+int(blockSize-at))]
		n := 0
		if last.memory != nil {
			n = copy(last.memory[at:], part)
		} else {
			n, err = b.file.WriteAt(part, last.offset+at)
		}

		written += n
		b.size += int64(n)
	}

	return written, err
}

// grow appends an empty block.
func (b *Buffer) grow() error {
	if b.inMemory < memoryBlocks && b.store.memory.take(b.store.limits.Load().Memory) {
		b.inMemory++
		b.blocks = append(b.blocks, block{memory: memoryPool.Get().(*[blockSize]byte)})
		return nil
	}

	if len(b.spare) == 0 {
		if err := b.growFile(); err != nil {
			return err
		}
	}

	last := len(b.spare) - 1
	b.blocks = append(b.blocks, block{offset: b.spare[last]})
	b.spare = b.spare[:last]

	return nil
}

// growFile adds a spare block.
func (b *Buffer) growFile() (err error) {
	if err := b.store.takeDisk(b.fileSize, b.response); err != nil {
		return err
	}

	if b.file == nil {
		b.file, err = b.store.create(b.response)
	}
	if err == nil && b.response && b.fileSize%lookEvery == 0 && crowded(b.file) {
		err = ErrFull
	}
	if err != nil {
		b.store.returnDisk(blockSize, b.response)
		return err
	}

	b.spare = append(b.spare, b.fileSize)
	b.fileSize += blockSize
	return nil
}

// ReadAt implements io.ReaderAt. It leaves the bytes in b.
func (b *Buffer) ReadAt(p []byte, offset int64) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.readAt(p, offset)
}

func (b *Buffer) readAt(p []byte, offset int64) (read int, err error) {
	if b.closed {
		return 0, os.ErrClosed
	}

	for read < len(p) && err == nil {
		if offset >= b.size {
			return read, io.EOF
		}

		from := b.blocks[(b.start+offset)/blockSize]
		at := (b.start + offset) % blockSize
		part := p[read:][:min(int64(len(p)-read), blockSize-at, b.size-offset)]
		n := 0
		if from.memory != nil {
			n = copy(part, from.memory[at:])
		} else {
			n, err = b.file.ReadAt(part, from.offset+at)
			if err == io.EOF {
				err = io.ErrUnexpectedEOF
			}
		}

		read += n
		offset += int64(n)
	}

	return read, err
}

// Read takes bytes out of b. It returns io.EOF if there were fewer than p holds.
func (b *Buffer) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	n, err := b.readAt(p, 0)
	b.start += int64(n)
	b.size -= int64(n)

	for b.start >= blockSize {
		b.dropFirst()
		b.start -= blockSize
	}

	if b.size == 0 && len(b.blocks) > 0 { // a quiet stream holds no memory
		b.dropFirst()
		b.start = 0
	}

	return n, err
}

func (b *Buffer) dropFirst() {
	if first := b.blocks[0]; first.memory != nil {
		memoryPool.Put(first.memory)
		b.store.memory.Add(-blockSize)
		b.inMemory--
	} else {
		b.spare = append(b.spare, first.offset)
	}

	b.blocks[0], b.blocks = block{}, b.blocks[1:]
}

// Close releases the buffer's memory and disk space. Later reads and writes fail.
func (b *Buffer) Close() {
	b.mu.Lock()
	defer b.mu.Unlock()

	for b.inMemory > 0 {
		b.dropFirst()
	}

	if b.file != nil {
		b.file.Close()
	}

	b.store.returnDisk(b.fileSize, b.response)
	b.blocks = nil
	b.spare = nil
	b.file = nil
	b.start = 0
	b.size = 0
	b.fileSize = 0
	b.closed = true
}
