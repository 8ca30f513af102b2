package io.leasehold.spring.manual;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ScheduledTime;
import org.springframework.batch.core.BatchStatus;
import org.springframework.batch.core.job.Job;
import org.springframework.batch.core.job.JobExecutionException;
import org.springframework.batch.core.job.parameters.JobParametersBuilder;
import org.springframework.batch.core.launch.JobInstanceAlreadyCompleteException;
import org.springframework.batch.core.launch.JobOperator;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

@Component
class NightlyImport {
    private final JobRepository repository;
    private final JobOperator operator;
    private final Job job;

    NightlyImport(JobRepository repository, JobOperator operator, Job job) {
        this.repository = repository;
        this.operator = operator;
        this.job = job;
    }

    @LeaderOnly(catchUp = "6h")
    @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
    void launch() throws JobExecutionException {
        repository.findRunningJobExecutions(job.getName()).forEach(operator::recover);
        var parameters = new JobParametersBuilder()
                .addString("time", ScheduledTime.current().orElseThrow().toString())
                .toJobParameters();
        try {
            BatchStatus status = operator.start(job, parameters).getStatus();
            if (status != BatchStatus.COMPLETED) {
                throw new JobExecutionException("The import has ended as " + status);
            }
        } catch (JobInstanceAlreadyCompleteException done) {
            // The last leader completed the import, but couldn't record the run.
        }
    }
}
