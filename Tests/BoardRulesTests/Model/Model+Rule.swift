import Primitives

extension Model {
    /// Rules that random commands reach only if they are made to. The model notes each when it decides something.
    enum Rule: CaseIterable {
        // The cases in which the formats differ.
        case replacesFailedJob, putsOffExpiringJob, keyTwiceInPost, keyOfPurgedJob, shorterPause, pauseOfOtherDirection
        case pauseOfEmptyBoard, backoff
        // From format 2 on.
        case maxDelay, retryLast, retryLastAfterBackoff, boardQuota, groupQuota, quotaOfFollowUps, tooManyGroups, tooManyPolicies
        case exactPattern, longerPrefix, policyKeepsLimits, runningLimit, rate, secondRate, burst, emptyGroupOwes, fifo
        case fifoHeadWaits, turnBeforeOlderJob, turnByName, weight, passBehindClock, pausedNameInGroup, heldBackClaim
        case unknownDependency, dependencyInPost, metDependency, waitsForGroup, released, releasedByGroup, releasedWhileDelayed
        case failedTrash, failedRun, failedWait, failedGroup, purgedDependency, cascade, waitingJobExpires, restoredWaits
        case revived, staleStep, runQueued, runSkipped, runRefused
        // From format 3 on.
        case cancelOfClaimed, cancelOfComplete, cancelInTrash, bulkCancel, bulkWithDependants, ranTooLong, checkpointOutlastsClaim
        case afterKeyHolder, nextBatch, lostPart, pinned, pinReleased, fairForgetting, reserve, superseded
        // From format 4 on.
        case fillsUp, unstarted, repeatedStep, unknownStep, tooManySteps, wokenAtOnce, wokenByAny, waitsForAll, sleepEnds, timeout
        case signalFromInbox, signalToWait, signalByKey, inboxFull, signalTooLate, childComplete, childFailed, referencedResult
        case joinedChild, callsItself, childOnOtherBoard, childCancelled, detachedChild, calledAgain, childBeforeCaller
        case childBeyondQuota, hookFired, restoreNeedsReset, restoredFromStep, restoredAfresh, keyOfWorkflow, setAside
        case broughtBack, oldWorkerRefused
        // From format 5 on.
        case withdrawn, childLetGo, continued, hookHeldBack, recordedLate, handledFailureStays, onlyRanked
        // From format 7 on.
        case keyOfOtherName, cancelledJobStays, sharedLimit, sharedRate, pausedGroup, unstatedOrder, inheritedGroup
        case inheritedPassesFIFO, supersededAtOnce, waitsForOlderVersion, olderVersionFails, supersededStays
        // Those of conversations, which have runs of their own.
        case repeatedValues, gap, voidByRun, tooManyTopics, marked, noRoomForMark, voidByFailure, voidByClaim, voidByRestore
        case jobOverBudget, allOverBudget, outputGivenUp, outputPurged, startedBySignal, postToKeyHolder, signalsReturned,
            successor
        case futileSuccessor, takenOver, repeatedRequest, otherRequest, answered, refusedRequest, unanswered, requestInTrash
        case requestMoved, requestPurged, answerForgotten, stepFailed, backoffEndedBySet, backoffEndedByBulk

        static let ofConversations = Set(allCases.drop { $0 != .repeatedValues })

        static func all(in format: DataFormat) -> Set<Rule> {
            if format == .one { return Set(allCases.prefix { $0 != .maxDelay }) }
            let ends: [DataFormat: Rule] = [
                .two: .cancelOfClaimed, .three: .fillsUp, .four: .withdrawn, .five: .keyOfOtherName, .six: .keyOfOtherName,
            ]
            return Set(allCases.prefix { $0 != ends[format, default: .repeatedValues] })
        }
    }

    func note(_ rule: Rule, if condition: Bool = true) {
        if condition { reached.insert(rule) }
    }
}
