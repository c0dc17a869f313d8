import Glibc

/// A mutex with a condition variable.
///
/// `@unchecked`: the pointers never change, and what they point to is made for use by several threads.
final class Condition: @unchecked Sendable {
    private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
    private let variable = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)

    init() {
        var attributes = pthread_condattr_t()
        pthread_condattr_init(&attributes)
        pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
        pthread_cond_init(variable, &attributes)
        pthread_condattr_destroy(&attributes)
        pthread_mutex_init(mutex, nil)
    }

    deinit {
        pthread_cond_destroy(variable)
        pthread_mutex_destroy(mutex)
        variable.deallocate()
        mutex.deallocate()
    }

    func withLock<Result>(_ body: () -> Result) -> Result {
        pthread_mutex_lock(mutex)
        defer { pthread_mutex_unlock(mutex) }
        return body()
    }

    func broadcast() { pthread_cond_broadcast(variable) }

    /// Waits until `isMet` is true. Call it with the lock held.
    func wait(until isMet: () -> Bool) {
        while !isMet() { pthread_cond_wait(variable, mutex) }
    }

    /// Waits until `isMet` is true or the time has passed. Call it with the lock held.
    func wait(atMost seconds: Double, until isMet: () -> Bool) {
        var deadline = timespec()
        clock_gettime(CLOCK_MONOTONIC, &deadline)
        let (whole, rest) = (deadline.tv_nsec + Int(seconds * 1e9)).quotientAndRemainder(dividingBy: 1_000_000_000)
        deadline = timespec(tv_sec: deadline.tv_sec + whole, tv_nsec: rest)
        while !isMet(), pthread_cond_timedwait(variable, mutex, &deadline) == 0 {}
    }
}
