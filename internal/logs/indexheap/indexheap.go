// Package indexheap is a priority queue of indexes into a slice that the caller owns.
package indexheap

import "container/heap"

// Heap yields its indexes in ascending order of a comparison.
type Heap struct{ queue queue }

// New returns an empty heap. The order of two indexes must not change while both are in it.
func New(compare func(a, b int) int) *Heap { return &Heap{queue{compare: compare}} }

// Len returns the number of indexes.
func (h *Heap) Len() int { return h.queue.Len() }

// Push adds an index.
func (h *Heap) Push(index int) { heap.Push(&h.queue, index) }

// Min returns the first index. The heap must not be empty.
func (h *Heap) Min() int { return h.queue.items[0] }

// Pop removes and returns the first index. The heap must not be empty.
func (h *Heap) Pop() int { return heap.Pop(&h.queue).(int) }

// queue implements heap.Interface.
type queue struct {
	items   []int
	compare func(a, b int) int
}

func (q *queue) Len() int           { return len(q.items) }
func (q *queue) Less(i, j int) bool { return q.compare(q.items[i], q.items[j]) < 0 }
func (q *queue) Swap(i, j int)      { q.items[i], q.items[j] = q.items[j], q.items[i] }
func (q *queue) Push(item any)      { q.items = append(q.items, item.(int)) }

func (q *queue) Pop() any {
	last := q.items[len(q.items)-1]
	q.items = q.items[:len(q.items)-1]
	return last
}
